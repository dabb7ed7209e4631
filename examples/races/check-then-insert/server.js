/** Check, then insert: two requests both find the seat free. A transaction does not help, because there is no row to lock. */
import { FIXED, serve, transaction } from '../serve.js';

serve({
  book: (seat, guest) =>
    transaction('BEGIN', async (tx) => {
      // The fix: lock the seat's number. Where the schema can change, a unique index is the better one.
      if (FIXED) await tx.query('SELECT pg_advisory_xact_lock($1)', [seat]);
      const { rowCount } = await tx.query('SELECT 1 FROM bookings WHERE seat = $1', [seat]);
      if (rowCount === 0) await tx.query('INSERT INTO bookings VALUES ($1, $2)', [seat, guest]);
    }),
});
