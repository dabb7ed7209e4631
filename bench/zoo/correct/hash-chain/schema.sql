create table journal (position integer primary key, document text not null unique, receipt text not null, recorded_at text not null, previous_hash text not null, hash text not null);
