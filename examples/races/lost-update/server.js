/** Lost update: two transactions read the same balance, and the second write replaces the first. */
import { FIXED, serve, transaction } from '../serve.js';

serve({
  deposit: (account) =>
    transaction('BEGIN', async (tx) => {
      // The fix: lock the row while it is read.
      const { rows } = await tx.query(`SELECT balance FROM accounts WHERE id = $1${FIXED ? ' FOR UPDATE' : ''}`, [account]);
      await tx.query('UPDATE accounts SET balance = $2 WHERE id = $1', [account, rows[0].balance + 1]);
    }),
});
