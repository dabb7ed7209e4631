CREATE TABLE wallets (id int PRIMARY KEY, cents int NOT NULL);
INSERT INTO wallets VALUES (1, 10000);
