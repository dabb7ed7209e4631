create table shifts (shift integer, doctor text, on_call boolean not null, primary key (shift, doctor));
insert into shifts select shift, doctor, true from generate_series(1, 20) as shift, unnest(array['ann', 'ben']) as doctor;
