create table wallets (id integer primary key, balance_cents integer not null, updated_at timestamptz not null default now());
create table top_ups (id uuid primary key, request_key text not null unique, wallet_id integer not null, cents integer not null);
insert into wallets (id, balance_cents) select n, 1000 from generate_series(1, 100) n;
