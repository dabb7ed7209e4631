create table payments (
  invoice text primary key,
  intent text not null,
  status text not null default 'pending',
  attempts integer not null default 0,
  last_attempt_at integer not null,
  charge_id text
);
