CREATE TABLE accounts (name text PRIMARY KEY, cents integer NOT NULL);
INSERT INTO accounts VALUES ('buyer', 1000000), ('seller', 0);
