create table orders (id integer primary key, status text not null, postage_cents integer, cancelled_at text, shipped_at text);
with recursive ids (n) as (select 1 union all select n + 1 from ids where n < 100) insert into orders (id, status) select n, 'paid' from ids;
