import { runMigrations } from 'graphile-worker';
import { serve } from '../support/http.js';
import { createPool, retryWhileUnreachable } from '../support/postgres.js';

const pool = createPool();
await retryWhileUnreachable(() => runMigrations({ pgPool: pool }));

serve({
  async 'POST /reminders'(id) {
    await pool.query(`SELECT graphile_worker.add_job('remind', job_key => $1)`, [id]);
  },
});
