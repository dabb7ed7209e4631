import { randomUUID } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { sql, transaction } from '../../support/postgres.js';

serve({
  'PUT /flags/:name'({ params: { name }, body }) {
    const started = performance.now();
    const requestId = randomUUID();
    return transaction(async (tx) => {
      const [before] = await tx('SELECT * FROM flags WHERE name = $1 FOR UPDATE', [name]);
      if (!before) refuse(404, 'no such flag');
      const [after] = await tx('UPDATE flags SET rollout = $2, revision = revision + 1 WHERE name = $1 RETURNING *', [name, body.rollout]);
      const tookMs = performance.now() - started;
      await tx('INSERT INTO audit_log (request_id, instance, old_row, new_row, duration_ms) VALUES ($1, $2, $3, $4, $5)', [
        requestId,
        process.env.HOSTNAME,
        before,
        after,
        tookMs,
      ]);
      return { flag: after, meta: { requestId, tookMs } };
    });
  },
  'GET /audit': () => sql('SELECT * FROM audit_log ORDER BY id DESC LIMIT 5'),
});
