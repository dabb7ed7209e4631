import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { poll } from '../../support/poll.js';
import { sql, transaction } from '../../support/postgres.js';

const reserve = (key, { sku, card }) =>
  transaction(async (tx) => {
    const [purchase] = await tx('INSERT INTO purchases (request_key, sku, card) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING RETURNING *', [
      key,
      sku,
      card,
    ]);
    if (!purchase) return (await tx('SELECT * FROM purchases WHERE request_key = $1', [key]))[0];
    const [taken] = await tx('UPDATE stock SET available = available - 1 WHERE sku = $1 AND available > 0 RETURNING sku', [sku]);
    return taken ? purchase : refuse(409, 'sold out');
  });

/** Charges the card, and gives the stock back if it is declined. Safe to repeat. */
async function settle({ id, sku, card }) {
  const charge = await call('POST', 'https://payments.example/charges', { purchase: id, card, cents: 4900 }, id);
  await transaction(async (tx) => {
    const [settled] = await tx(
      "UPDATE purchases SET status = $2, charge_id = $3, updated_at = now() WHERE id = $1 AND status = 'reserved' RETURNING id",
      [id, charge.status, charge.id],
    );
    if (settled && charge.status === 'declined') await tx('UPDATE stock SET available = available + 1 WHERE sku = $1', [sku]);
  });
  return charge.status;
}

serve({
  async 'POST /purchases'({ body, headers }) {
    const purchase = await reserve(headers['idempotency-key'], body);
    return { id: purchase.id, status: purchase.status === 'reserved' ? await settle(purchase) : purchase.status };
  },
});

poll(async () => {
  const abandoned = await sql("SELECT * FROM purchases WHERE status = 'reserved' AND updated_at < now() - interval '15 s'");
  for (const purchase of abandoned) await settle(purchase);
}, 10_000);
