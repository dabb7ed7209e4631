import { randomUUID } from 'node:crypto';
import { serve } from '../../support/http.js';
import { call } from '../../support/outside.js';
import { migrate, sql } from '../../support/sqlite.js';

migrate(new URL('./schema.sql', import.meta.url));

serve({
  async 'POST /orders'({ body, headers }) {
    const key = headers['idempotency-key'];
    const [earlier] = sql('SELECT * FROM orders WHERE request_key = ?', [key]);
    if (earlier) return earlier;
    const [order] = sql('INSERT INTO orders VALUES (?, ?, ?, ?) RETURNING *', [randomUUID(), key, body.sku, new Date().toISOString()]);
    await call('POST', 'https://warehouse.example/shipments', { order: order.id, sku: order.sku }, order.id);
    return order;
  },
});
