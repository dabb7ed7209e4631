/** Sells from a stock in MySQL. The bug: it reads the stock without locking the row. */
import { transaction } from '../../../examples/mysql/db.js';
import { FIXED, serve } from '../../../examples/serve.js';

serve({
  buy: (id) =>
    transaction(async (tx) => {
      const [[{ stock }]] = await tx.execute(`SELECT stock FROM items WHERE id = ?${FIXED ? ' FOR UPDATE' : ''}`, [id]);
      if (stock > 0) await tx.execute('UPDATE items SET stock = stock - 1 WHERE id = ?', [id]);
    }),
});
