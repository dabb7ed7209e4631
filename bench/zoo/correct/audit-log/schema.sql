create table flags (name text primary key, rollout integer not null, revision integer not null default 1);
create table audit_log (
  id bigserial primary key,
  request_id uuid not null,
  instance text not null,
  old_row jsonb not null,
  new_row jsonb not null,
  duration_ms real not null,
  logged_at timestamptz not null default clock_timestamp()
);
insert into flags (name, rollout) values ('new-checkout', 0);
