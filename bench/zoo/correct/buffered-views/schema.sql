create table page_views (page text primary key, views integer not null);
create table flushes (id integer primary key autoincrement, pages integer not null, flushed_at integer not null);
