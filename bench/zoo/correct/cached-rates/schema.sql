create table rates (currency text primary key, rate real not null, fetched_at integer not null);
create table quotes (id text primary key, currency text not null, cents integer not null, valid_until text not null);
