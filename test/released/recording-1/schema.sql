CREATE TABLE sessions (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), csrf uuid DEFAULT gen_random_uuid());
CREATE TABLE passes (id serial PRIMARY KEY, code uuid DEFAULT gen_random_uuid(), visits int NOT NULL);
