create table members (team_id int, name varchar(50), role varchar(20) not null, changed_at datetime(3), primary key (team_id, name));
insert into members (team_id, name, role)
  with recursive teams (id) as (select 1 union all select id + 1 from teams where id < 100)
  select id, name, 'admin' from teams, (select 'ada' as name union select 'bob') as people;
