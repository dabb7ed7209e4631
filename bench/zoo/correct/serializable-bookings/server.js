import { refuse, serve } from '../../support/http.js';
import { sql, transaction } from '../../support/postgres.js';

const SERIALIZATION_FAILURE = '40001';

async function book(tx, reference, { day, from, to }) {
  const [own] = await tx('SELECT * FROM bookings WHERE reference = $1', [reference]);
  if (own) return own;
  const overlapping = await tx('SELECT FROM bookings WHERE day = $1 AND hours && int4range($2, $3)', [day, from, to]);
  if (overlapping.length > 0) refuse(422, 'the room is taken');
  return (
    await tx('INSERT INTO bookings (reference, day, hours) VALUES ($1, $2, int4range($3, $4)) RETURNING *', [reference, day, from, to])
  )[0];
}

serve({
  async 'PUT /bookings/:reference'({ params, body }) {
    try {
      return await transaction((tx) => book(tx, params.reference, body), 'SERIALIZABLE');
    } catch (error) {
      if (error.code === SERIALIZATION_FAILURE) refuse(503, 'a concurrent booking interfered; try again');
      throw error;
    }
  },
  'GET /days/:day': ({ params }) => sql('SELECT * FROM bookings WHERE day = $1', [params.day]),
});
