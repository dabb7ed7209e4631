create table accounts (id int primary key, cents int not null);
create table entries (id int auto_increment primary key, transfer_id char(36) not null, account_id int not null, cents int not null, balance_after int not null);
create table idempotency_keys (request_key varchar(50) primary key, response text not null, expires_at datetime not null);
insert into accounts values (1, 10000), (2, 10000);
