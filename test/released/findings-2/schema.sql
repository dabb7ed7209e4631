CREATE TABLE cards (id int PRIMARY KEY, points int, prepaid int);
CREATE TABLE stock (id int PRIMARY KEY, cups int);
CREATE TABLE audit (id serial PRIMARY KEY, cups int);
INSERT INTO cards VALUES (1, 0, 500);
INSERT INTO stock VALUES (1, 500);
