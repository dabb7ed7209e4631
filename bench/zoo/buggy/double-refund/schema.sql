create table orders (id int primary key, cents int not null, refund_id varchar(50), refunded_at datetime(3));
insert into orders (id, cents) with recursive ids (n) as (select 1 union all select n + 1 from ids where n < 100) select n, 4900 from ids;
