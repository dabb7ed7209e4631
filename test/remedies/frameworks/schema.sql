CREATE TABLE items (id integer PRIMARY KEY, stock integer NOT NULL);
CREATE TABLE bookings (id serial PRIMARY KEY, room_id integer NOT NULL);
CREATE TABLE members (id serial PRIMARY KEY, name text NOT NULL);
CREATE TABLE tags (name text PRIMARY KEY);
INSERT INTO items VALUES (1, 100);
