import { fileURLToPath } from 'node:url';
import { migrate } from 'postgres-migrations';
import { serve } from '../support/http.js';
import { createPool, retryWhileUnreachable } from '../support/postgres.js';

const pool = createPool();

await retryWhileUnreachable(async () => {
  const client = await pool.connect();
  try {
    await migrate({ client }, fileURLToPath(new URL('./migrations', import.meta.url)));
  } finally {
    client.release(true);
  }
});

serve({
  async 'POST /orders'(id) {
    await pool.query('INSERT INTO orders (id) VALUES ($1)', [id]);
  },
});
