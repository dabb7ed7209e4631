CREATE TABLE users (email text PRIMARY KEY);
CREATE TABLE sessions (id text PRIMARY KEY, data jsonb);
CREATE TABLE seats (id serial PRIMARY KEY, seat int, holder text);
