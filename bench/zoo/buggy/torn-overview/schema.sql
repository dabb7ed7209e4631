create table accounts (kind varchar(20) primary key, cents int not null);
create table transfers (request_key varchar(50) primary key, cents int not null, created_at datetime(3) not null);
insert into accounts values ('checking', 500000), ('savings', 100000);
