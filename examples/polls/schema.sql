CREATE TABLE users (id serial PRIMARY KEY, email text UNIQUE NOT NULL);
CREATE TABLE sessions (token uuid PRIMARY KEY, csrf uuid NOT NULL, user_id int NOT NULL REFERENCES users, expires timestamptz NOT NULL);
CREATE TABLE polls (id uuid PRIMARY KEY, question text NOT NULL, closes date NOT NULL, votes int NOT NULL DEFAULT 0);
CREATE TABLE votes (poll_id uuid REFERENCES polls, user_id int REFERENCES users, PRIMARY KEY (poll_id, user_id));
