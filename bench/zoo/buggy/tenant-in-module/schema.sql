create table tenants (id integer primary key, slug text not null unique, max_length integer not null default 1000);
create table notes (slug text primary key, tenant_id integer not null references tenants, body text not null, saved_at timestamptz not null default now());
insert into tenants (id, slug) values (1, 'acme'), (2, 'globex');
