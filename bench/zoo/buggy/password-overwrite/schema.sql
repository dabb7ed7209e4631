create table users (id int primary key, display_name varchar(100) not null, password_hash varchar(200) not null, updated_at datetime(3));
insert into users (id, display_name, password_hash) values (1, 'Ada', concat('scrypt$', md5('salt'), '$', sha2('initial', 256)));
