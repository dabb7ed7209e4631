create table orders (id text primary key, request_key text not null unique, sku text not null, created_at text not null);
