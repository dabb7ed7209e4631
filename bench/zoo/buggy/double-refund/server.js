import { refuse, serve } from '../../support/http.js';
import { transaction } from '../../support/mysql.js';
import { call } from '../../support/outside.js';

serve({
  'POST /orders/:id/refund': ({ params }) =>
    transaction(async (tx) => {
      const [order] = await tx('SELECT * FROM orders WHERE id = ? FOR UPDATE', [params.id]);
      if (!order) refuse(404, 'no such order');
      if (order.refund_id) return { refund: order.refund_id };
      const refund = await call('POST', 'https://payments.example/refunds', { order: order.id, cents: order.cents });
      await tx('UPDATE orders SET refund_id = ?, refunded_at = now(3) WHERE id = ?', [refund.id, order.id]);
      return { refund: refund.id };
    }),
});
