create table orders (
  id integer primary key,
  cents integer not null,
  status text not null default 'open'
);

insert into orders (id, cents) select id, 4200 from generate_series(1, 20) as id;
