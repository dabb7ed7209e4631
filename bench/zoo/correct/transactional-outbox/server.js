import { serve } from '../../support/http.js';
import { transaction } from '../../support/postgres.js';

serve({
  'POST /orders': ({ body, headers }) =>
    transaction(async (tx) => {
      const key = headers['idempotency-key'];
      const [order] = await tx('INSERT INTO orders (request_key, email) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING *', [
        key,
        body.email,
      ]);
      if (!order) return (await tx('SELECT * FROM orders WHERE request_key = $1', [key]))[0];
      await tx('INSERT INTO outbox (payload) VALUES ($1)', [{ to: order.email, order: order.id, placedAt: order.created_at }]);
      return order;
    }),
});
