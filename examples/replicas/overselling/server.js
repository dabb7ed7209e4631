/** Overselling: the shop locks the item, but reads its stock from a replica, which has not heard of the last sale. */
import { FIXED, serve, transaction } from '../../races/serve.js';
import { replica } from '../pools.js';

serve({
  buy: (item) =>
    transaction('BEGIN', async (tx) => {
      await tx.query('SELECT pg_advisory_xact_lock($1)', [item]);
      // The fix: a read on which a write depends goes to the primary.
      const { rows } = await (FIXED ? tx : replica).query('SELECT stock FROM items WHERE id = $1', [item]);
      if (rows[0].stock < 1) throw Object.assign(new Error('sold out'), { status: 409 });
      await tx.query('UPDATE items SET stock = stock - 1 WHERE id = $1', [item]);
    }),
});
