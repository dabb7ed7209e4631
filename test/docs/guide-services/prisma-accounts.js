/** Deposits into a table that is named as Prisma names it. The bug: it reads the balance without locking the row. */
import { FIXED, serve, transaction } from '../../../examples/races/serve.js';

serve({
  deposit: () =>
    transaction('BEGIN', async (tx) => {
      const { rows } = await tx.query(`SELECT balance FROM "Account" WHERE id = 1${FIXED ? ' FOR UPDATE' : ''}`);
      await tx.query('UPDATE "Account" SET balance = $1 WHERE id = 1', [rows[0].balance + 1]);
    }),
});
