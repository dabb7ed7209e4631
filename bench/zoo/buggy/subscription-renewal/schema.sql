create table subscriptions (id integer primary key, paid_until timestamptz, updated_at timestamptz not null default now());
create table renewals (id uuid primary key default gen_random_uuid(), subscription_id integer not null, created_at timestamptz not null default now());
insert into subscriptions (id) select generate_series(1, 100);
