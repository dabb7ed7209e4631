/** Stores payments. The bug: it acknowledges a payment whose insert has failed. */
import { db, FIXED, serve } from '../../../examples/races/serve.js';

serve({
  pay: (id) =>
    db.query('INSERT INTO payments VALUES ($1)', [id]).catch((error) => {
      if (FIXED) throw error;
    }),
});
