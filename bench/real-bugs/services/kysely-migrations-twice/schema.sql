CREATE TABLE orders (id integer PRIMARY KEY, currency text);
INSERT INTO orders (id) VALUES (1), (2);
