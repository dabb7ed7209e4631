CREATE TABLE settings (quota int PRIMARY KEY);
CREATE TABLE drives (id int PRIMARY KEY);
CREATE TABLE files (id int AUTO_INCREMENT PRIMARY KEY, drive_id int, size int, KEY (drive_id));
INSERT INTO settings VALUES (100);
INSERT INTO drives VALUES (1), (2);
