CREATE TABLE users (email text PRIMARY KEY, password text NOT NULL, token uuid NOT NULL DEFAULT gen_random_uuid());
CREATE TABLE orders (id serial PRIMARY KEY, title text NOT NULL, paid boolean NOT NULL DEFAULT false);
