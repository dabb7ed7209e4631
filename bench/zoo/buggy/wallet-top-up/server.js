import { randomUUID } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { sql, transaction } from '../../support/postgres.js';

serve({
  'POST /wallets/:id/top-ups': ({ params, body, headers }) =>
    transaction(async (tx) => {
      const [wallet] = await tx('SELECT * FROM wallets WHERE id = $1', [params.id]);
      if (!wallet) refuse(404, 'no such wallet');
      const [topUp] = await tx('INSERT INTO top_ups VALUES ($1, $2, $3, $4) ON CONFLICT (request_key) DO NOTHING RETURNING id', [
        randomUUID(),
        headers['idempotency-key'],
        wallet.id,
        body.cents,
      ]);
      if (topUp)
        await tx('UPDATE wallets SET balance_cents = $2, updated_at = now() WHERE id = $1', [wallet.id, wallet.balance_cents + body.cents]);
      return { wallet: wallet.id, credited: body.cents };
    }),
  'GET /wallets/:id': async ({ params }) =>
    (await sql('SELECT * FROM wallets WHERE id = $1', [params.id]))[0] ?? refuse(404, 'no such wallet'),
});
