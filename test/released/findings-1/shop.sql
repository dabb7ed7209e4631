CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
CREATE TABLE users (id int PRIMARY KEY);
CREATE TABLE counters (value int NOT NULL);
CREATE TABLE wallets (id int PRIMARY KEY, credits int NOT NULL);
INSERT INTO accounts VALUES (1, 100);
INSERT INTO counters VALUES (0);
INSERT INTO wallets VALUES (1, 0);
