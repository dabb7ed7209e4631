create table posts (id integer primary key, body text not null, version integer not null default 1);
insert into posts (id, body) select n, 'Hello' from generate_series(1, 100) n;
