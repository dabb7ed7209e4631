create table tags (id int auto_increment primary key, name varchar(50) not null unique);
create table photo_tags (photo_id int, tag_id int, tagged_at datetime(3) not null, primary key (photo_id, tag_id));
