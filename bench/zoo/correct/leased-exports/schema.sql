create table exports (
  name varchar(50) primary key,
  status varchar(10) not null default 'queued',
  attempts int not null default 0,
  worker varchar(50),
  lease char(36),
  leased_until datetime(3) not null default '2000-01-01',
  file varchar(100),
  took_ms int
);
create table billing (exports int not null);
insert into billing values (0);
