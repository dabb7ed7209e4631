CREATE TABLE seats (id int PRIMARY KEY, guest text);
INSERT INTO seats SELECT generate_series(1, 20);
