create table invoices (id int auto_increment primary key, order_id int not null unique, number int not null, issued_at datetime(3) not null);
