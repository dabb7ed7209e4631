create table users (id uuid primary key default gen_random_uuid(), email text not null unique, password_hash text not null);
create table workspaces (id serial primary key, owner_id uuid not null references users, name text not null, created_at timestamptz not null default now());
