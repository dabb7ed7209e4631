CREATE TABLE "user" (id serial PRIMARY KEY, "eMail" text NOT NULL);
CREATE TABLE subscriptions (id serial PRIMARY KEY, user_id int NOT NULL, phase text NOT NULL);
CREATE TABLE products (id int PRIMARY KEY, stock int NOT NULL);
CREATE TABLE bookings (id serial PRIMARY KEY, room int NOT NULL, first_day int NOT NULL, last_day int NOT NULL);
CREATE TABLE coupons (id int PRIMARY KEY, remaining int NOT NULL);
CREATE TABLE redemptions (id serial PRIMARY KEY, coupon_id int NOT NULL, user_id int NOT NULL);
CREATE TABLE tags (id serial PRIMARY KEY, name text NOT NULL);
INSERT INTO products VALUES (1, 1);
INSERT INTO coupons VALUES (1, 1000);
