create table workshops (id integer primary key, seats integer not null);
create table registrations (
  id bigint generated always as identity primary key,
  workshop_id integer not null references workshops,
  email text not null,
  ticket uuid not null default gen_random_uuid(),
  created_at timestamptz not null default now(),
  unique (workshop_id, email)
);
insert into workshops values (1, 8);
