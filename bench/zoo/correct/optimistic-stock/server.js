import { setTimeout as sleep } from 'node:timers/promises';
import { refuse, serve } from '../../support/http.js';
import { sql, transaction } from '../../support/mysql.js';

async function tryToMove(sku, delta, attempts) {
  const [item] = await sql('SELECT * FROM items WHERE sku = ?', [sku]);
  if (!item) refuse(404, 'no such item');
  const quantity = item.quantity + delta;
  if (quantity < 0) refuse(422, 'not enough in stock');
  return transaction(async (tx) => {
    const { affectedRows } = await tx('UPDATE items SET quantity = ?, version = version + 1 WHERE sku = ? AND version = ?', [
      quantity,
      sku,
      item.version,
    ]);
    if (affectedRows === 0) return null;
    const { insertId } = await tx('INSERT INTO movements (sku, delta, attempts, moved_at) VALUES (?, ?, ?, now(6))', [
      sku,
      delta,
      attempts,
    ]);
    return { movement: insertId, quantity, attempts };
  });
}

serve({
  async 'POST /items/:sku/movements'({ params, body }) {
    for (let attempt = 1; attempt <= 3; attempt++) {
      const result = await tryToMove(params.sku, body.delta, attempt);
      if (result) return result;
      await sleep(Math.random() * 20 * attempt);
    }
    return refuse(409, 'the item is busy; try again');
  },
});
