create table bookings (
  id bigint generated always as identity primary key,
  reference text not null unique,
  day integer not null,
  hours int4range not null,
  booked_at timestamptz not null default clock_timestamp()
);
