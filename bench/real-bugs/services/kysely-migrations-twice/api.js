import { Kysely, PostgresDialect } from 'kysely';
import { Migrator } from 'kysely/migration';
import { serve } from '../support/http.js';
import { createPool, retryWhileUnreachable } from '../support/postgres.js';

const database = new Kysely({ dialect: new PostgresDialect({ pool: createPool() }) });

// Without a transaction, a crash repeats a migration, so each has to be idempotent. Only one instance at a time may run it.
const migrations = {
  '001_default_currency': { up: (db) => db.updateTable('orders').set({ currency: 'EUR' }).where('currency', 'is', null).execute() },
};
const migrator = new Migrator({ db: database, disableTransactions: true, provider: { getMigrations: async () => migrations } });

await retryWhileUnreachable(async () => {
  const { error } = await migrator.migrateToLatest();
  if (error !== undefined) throw error;
});

serve({ 'GET /orders': () => database.selectFrom('orders').selectAll().execute() });
