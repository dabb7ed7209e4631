import { randomUUID } from 'node:crypto';
import { serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { poll } from '../../support/poll.js';
import { migrate, sql } from '../../support/sqlite.js';

migrate(new URL('./schema.sql', import.meta.url));

/** The stored intent is the idempotency key, so the provider charges once however often this runs. */
async function collect({ invoice, intent }) {
  sql('UPDATE payments SET attempts = attempts + 1, last_attempt_at = ? WHERE invoice = ?', [Date.now(), invoice]);
  const charge = await call('POST', 'https://payments.example/charges', { invoice, cents: 1900 }, intent);
  sql("UPDATE payments SET status = 'paid', charge_id = ? WHERE invoice = ?", [charge.id, invoice]);
  return charge.id;
}

serve({
  async 'POST /invoices/:id/pay'({ params: { id } }) {
    sql('INSERT OR IGNORE INTO payments (invoice, intent, last_attempt_at) VALUES (?, ?, ?)', [id, randomUUID(), Date.now()]);
    const [payment] = sql('SELECT * FROM payments WHERE invoice = ?', [id]);
    return { invoice: id, charge: payment.charge_id ?? (await collect(payment)) };
  },
});

poll(async () => {
  const abandoned = sql("SELECT * FROM payments WHERE status = 'pending' AND last_attempt_at < ?", [Date.now() - 10_000]);
  for (const payment of abandoned) await collect(payment);
}, 5000);
