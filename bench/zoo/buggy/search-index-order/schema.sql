create table articles (id integer primary key, title text not null, updated_at timestamptz not null default now());
insert into articles (id, title) select n, 'Draft' from generate_series(1, 100) n;
