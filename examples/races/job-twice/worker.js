/** A job that runs twice: its worker dies or stalls after the work and before it marks the job as done, so another takes it. */
import { db, FIXED, transaction } from '../serve.js';

const CLAIM = `UPDATE jobs SET leased_until = now() + interval '2 s'
  WHERE id = (SELECT id FROM jobs WHERE leased_until < now() ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id`;

async function run(id) {
  if (FIXED) {
    // The fix: the work and the end of the job are one transaction, and only who deletes the job does the work.
    return transaction('BEGIN', async (tx) => {
      const { rowCount } = await tx.query('DELETE FROM jobs WHERE id = $1', [id]);
      if (rowCount === 1) await tx.query('INSERT INTO bonuses VALUES ($1)', [id]);
    });
  }
  await db.query('INSERT INTO bonuses VALUES ($1)', [id]);
  await db.query('DELETE FROM jobs WHERE id = $1', [id]);
}

let wake = () => {};
// Notifications only shorten the wait. If this connection breaks, polling still finds all jobs.
const listener = await db.connect();
await listener.on('notification', () => wake()).query('LISTEN jobs');

async function runNext() {
  const [job] = (await db.query(CLAIM)).rows;
  if (job !== undefined) await run(job.id);
  return job !== undefined;
}

for (;;) {
  const hasWorked = await runNext().catch((error) => console.error(`a job failed: ${error.message}`));
  if (!hasWorked)
    await new Promise((resolve) => {
      wake = resolve;
      setTimeout(resolve, 3000);
    });
}
