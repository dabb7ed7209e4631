create table items (id integer primary key, sold integer not null);
insert into items values (1, 0);
