create table profiles (user_id integer primary key, preferences jsonb not null, updated_at timestamptz not null default now());
insert into profiles (user_id, preferences) select n, '{"theme": "light", "language": "en"}' from generate_series(1, 100) n;
