import { setTimeout as sleep } from 'node:timers/promises';
import knex from 'knex';
import { serve } from '../support/http.js';
import { logError } from '../support/log.js';
import { connection } from '../support/postgres.js';

const database = knex({ client: 'pg', connection, pool: { min: 0 } });

const migrations = {
  '001_orders': {
    up: (db) => db.schema.createTable('orders', (table) => table.integer('id').primary()),
    down: (db) => db.schema.dropTable('orders'),
  },
};
const migrationSource = {
  getMigrations: async () => Object.keys(migrations),
  getMigrationName: (name) => name,
  getMigration: async (name) => migrations[name],
};

// It listens at once, for its liveness probe.
serve({
  'GET /health': () => 'alive',
  async 'POST /orders'(id) {
    await database('orders').insert({ id });
  },
});

// Knex fails instead of waiting while another instance migrates.
for (;;) {
  try {
    await database.migrate.latest({ migrationSource });
    break;
  } catch (error) {
    logError(error);
    await sleep(2000);
  }
}
