create table items (sku varchar(20) primary key, quantity int not null, version int not null);
create table movements (id int auto_increment primary key, sku varchar(20) not null, delta int not null, attempts int not null, moved_at datetime(6) not null);
insert into items values ('lamp', 6, 1);
