import { PostgresStore } from '@acpr/rate-limit-postgresql';
import { connection } from '../support/postgres.js';

const { hostname, port, username, pathname } = new URL(process.env.DATABASE_URL);
const address = { host: hostname, port: Number(port), user: username, database: pathname.slice(1) };

/** It starts to apply its migrations in the background. */
export const store = new PostgresStore({ ...connection, ...address }, 'api');
