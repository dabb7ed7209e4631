create table orders (id uuid primary key default gen_random_uuid(), request_key text not null unique, email text not null, created_at timestamptz not null default now());
create table outbox (
  id bigserial primary key,
  payload jsonb not null,
  attempts integer not null default 0,
  available_at timestamptz not null default now(),
  message_id text,
  sent_at timestamptz
);
