create table id_blocks (name varchar(20) primary key, next_id bigint not null);
create table links (code varchar(12) primary key, target text not null, created_at datetime(3) not null);
insert into id_blocks values ('links', 100000);
