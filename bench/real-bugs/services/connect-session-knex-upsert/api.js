import { ConnectSessionKnexStore } from 'connect-session-knex';
import knex from 'knex';
import { serve } from '../support/http.js';
import { connection, retryWhileUnreachable } from '../support/postgres.js';

const database = knex({ client: 'pg', connection, pool: { min: 0 } });

const store = await retryWhileUnreachable(async () => {
  const opened = new ConnectSessionKnexStore({ knex: database, createTable: false, cleanupInterval: 0 });
  await opened.ready;
  return opened;
});

serve({ 'POST /sessions': (id) => store.set(id, { cookie: { maxAge: 3_600_000 } }) });
