import { drizzle } from 'drizzle-orm/node-postgres';
import { integer, pgTable } from 'drizzle-orm/pg-core';
import { serve } from '../support/http.js';
import { createPool } from '../support/postgres.js';

const orders = pgTable('orders', { id: integer('id').primaryKey() });
const pool = createPool();
const database = drizzle(pool);

serve({
  async 'POST /orders'(id) {
    await database.transaction((transaction) => transaction.insert(orders).values({ id: Number(id) }));
  },
  'GET /metrics': () => ({ connectionsInUse: pool.totalCount - pool.idleCount }),
});
