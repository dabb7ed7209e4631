/** Write skew: two doctors each see that the other is on call, and both leave. They change different rows, so nothing conflicts. */
import { FIXED, serve, transaction } from '../serve.js';

serve({
  // The fix: SERIALIZABLE, which aborts one of the two.
  leave: (shift, doctor) =>
    transaction(`BEGIN ISOLATION LEVEL ${FIXED ? 'SERIALIZABLE' : 'REPEATABLE READ'}`, async (tx) => {
      const { rowCount } = await tx.query('SELECT doctor FROM shifts WHERE shift = $1 AND on_call', [shift]);
      if (rowCount > 1) await tx.query('UPDATE shifts SET on_call = false WHERE shift = $1 AND doctor = $2', [shift, doctor]);
    }),
});
