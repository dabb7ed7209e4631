CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE, password text, token uuid DEFAULT gen_random_uuid());
CREATE TABLE seats (id serial PRIMARY KEY, seat int, holder int);
CREATE TABLE bookings (id serial PRIMARY KEY, room int, starts date, ends date, UNIQUE (room, starts));
CREATE TABLE bills (id serial PRIMARY KEY, number int);
INSERT INTO bills (number) VALUES (6);
