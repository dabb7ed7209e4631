create table bookings (seat integer not null, guest text not null);
