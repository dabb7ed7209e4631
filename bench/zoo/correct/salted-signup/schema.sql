create table users (id uuid primary key, email text not null unique, password_hash text not null, created_at timestamptz not null default now());
create table profiles (id serial primary key, user_id uuid not null unique references users, referral_code text not null, avatar_hue integer not null);
