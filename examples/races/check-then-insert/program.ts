/** Each seat is booked at most once. */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  name: 'check-then-insert',
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { book: ({ url, round, id }) => fetch(`${url}/book/${round}/guest-${id}`, { method: 'POST' }) },
  async check({ sql }) {
    const [twice] = await sql('SELECT seat, count(*) FROM bookings GROUP BY seat HAVING count(*) > 1 ORDER BY seat');
    assert.ok(twice === undefined, `seat ${twice?.seat} has ${twice?.count} bookings`);
  },
});
