CREATE TABLE posts (id int PRIMARY KEY, likes int NOT NULL);
INSERT INTO posts VALUES (1, 0);
