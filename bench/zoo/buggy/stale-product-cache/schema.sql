create table products (id integer primary key, name text not null, price_cents integer not null, updated_at timestamptz not null default now());
insert into products (id, name, price_cents) select n, 'Lamp ' || n, 4900 from generate_series(1, 100) n;
