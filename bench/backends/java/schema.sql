CREATE TABLE vouchers (id int PRIMARY KEY, cents int NOT NULL, redeemed boolean NOT NULL);
INSERT INTO vouchers VALUES (1, 2500, false);
