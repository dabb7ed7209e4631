CREATE TABLE items (name text PRIMARY KEY, pieces integer NOT NULL);
CREATE TABLE reservations (id text PRIMARY KEY, item text NOT NULL);
INSERT INTO items VALUES ('lamp', 10);
