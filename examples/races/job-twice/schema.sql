create table jobs (id integer primary key, leased_until timestamptz not null default '-infinity');
create table bonuses (job integer not null);
