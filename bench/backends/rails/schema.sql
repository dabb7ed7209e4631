CREATE TABLE members (id bigserial PRIMARY KEY, name text NOT NULL, token text, created_at timestamp(6), updated_at timestamp(6));
