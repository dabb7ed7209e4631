create table budgets (id integer primary key, spent_cents integer not null, updated_at text);
insert into budgets (id, spent_cents) values (1, 0);
