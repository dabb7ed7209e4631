/** Puts a job into a queue in PostgreSQL, and wakes the workers. */
import { db, serve } from '../serve.js';

serve({ reward: (id) => db.query("WITH job AS (INSERT INTO jobs (id) VALUES ($1)) SELECT pg_notify('jobs', '')", [id]) });
