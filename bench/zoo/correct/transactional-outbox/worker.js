import { call } from '../../support/outside.js';
import { poll } from '../../support/poll.js';
import { sql } from '../../support/postgres.js';

const CLAIM = `UPDATE outbox SET attempts = attempts + 1, available_at = now() + interval '10 s'
  WHERE id = (SELECT id FROM outbox WHERE sent_at IS NULL AND available_at <= now() ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)
  RETURNING id, payload`;

await poll(async () => {
  const [entry] = await sql(CLAIM);
  if (!entry) return false;
  const message = await call('POST', 'https://mail.example/send', entry.payload, `outbox-${entry.id}`);
  await sql('UPDATE outbox SET sent_at = now(), message_id = $2 WHERE id = $1', [entry.id, message.id]);
  return true;
});
