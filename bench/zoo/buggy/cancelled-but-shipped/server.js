import { refuse, serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { migrate, sql } from '../../support/sqlite.js';

migrate(new URL('./schema.sql', import.meta.url));

function requireStatus(id, ...allowed) {
  const [order] = sql('SELECT status FROM orders WHERE id = ?', [id]);
  if (!order) refuse(404, 'no such order');
  if (!allowed.includes(order.status)) refuse(409, `the order is ${order.status}`);
}

serve({
  async 'POST /orders/:id/ship'({ params: { id } }) {
    requireStatus(id, 'paid', 'shipped');
    const { cents } = await call('GET', 'https://carrier.example/rates/parcel');
    return sql("UPDATE orders SET status = 'shipped', postage_cents = ?, shipped_at = datetime() WHERE id = ? RETURNING *", [cents, id])[0];
  },
  'POST /orders/:id/cancel'({ params: { id } }) {
    requireStatus(id, 'paid');
    return sql("UPDATE orders SET status = 'cancelled', cancelled_at = datetime() WHERE id = ? RETURNING *", [id])[0];
  },
});
