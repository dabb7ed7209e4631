/** A checkout with a bug: it marks the order as paid before it charges it. */
import { db, serve } from '../../../examples/races/serve.js';

serve({
  async orders(id) {
    await db.query("UPDATE orders SET status = 'paid' WHERE id = $1", [id]);
    await fetch('https://payments.example/charges', { method: 'POST', body: JSON.stringify({ order: id }) });
  },
});
