create table uploads (id uuid primary key default gen_random_uuid(), request_key text not null unique, name text not null, completed_at timestamptz);
create table parts (upload_id uuid references uploads, number integer, data text not null, primary key (upload_id, number));
create table files (id serial primary key, upload_id uuid not null unique references uploads, content text not null, checksum text not null);
create table storage_usage (bytes integer not null);
insert into storage_usage values (0);
