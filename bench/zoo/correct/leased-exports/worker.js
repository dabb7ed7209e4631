import { randomUUID } from 'node:crypto';
import { sql, transaction } from '../../support/mysql.js';
import { call } from '../../support/outside.js';
import { poll } from '../../support/poll.js';

const IS_DUE = "status <> 'done' AND leased_until < now(3)";

await poll(async () => {
  const [job] = await sql(`SELECT name FROM exports WHERE ${IS_DUE} LIMIT 1`);
  if (!job) return false;
  const lease = randomUUID();
  const claim = await sql(
    `UPDATE exports SET status = 'running', attempts = attempts + 1, worker = ?, lease = ?, leased_until = now(3) + INTERVAL 10 SECOND
     WHERE name = ? AND ${IS_DUE}`,
    [process.env.HOSTNAME, lease, job.name],
  );
  if (claim.affectedRows === 0) return true;
  const started = Date.now();
  const file = `${job.name}.csv`;
  await call('PUT', `https://storage.example/exports/${file}`, { csv: `report\n${job.name}\n` });
  await transaction(async (tx) => {
    const done = await tx("UPDATE exports SET status = 'done', file = ?, took_ms = ? WHERE name = ? AND lease = ?", [
      file,
      Date.now() - started,
      job.name,
      lease,
    ]);
    if (done.affectedRows === 1) await tx('UPDATE billing SET exports = exports + 1');
  });
  return true;
});
