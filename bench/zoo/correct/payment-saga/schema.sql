create table stock (sku text primary key, available integer not null check (available >= 0));
create table purchases (
  id uuid primary key default gen_random_uuid(),
  request_key text not null unique,
  sku text not null references stock,
  card text not null,
  status text not null default 'reserved',
  charge_id text,
  updated_at timestamptz not null default now()
);
insert into stock values ('lamp', 500);
