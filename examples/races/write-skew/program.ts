/** In each shift at least one doctor stays on call. */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  name: 'write-skew',
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { leave: ({ url, round, random }) => fetch(`${url}/leave/${round}/${random.pick(['ann', 'ben'])}`, { method: 'POST' }) },
  async check({ sql }) {
    const [empty] = await sql('SELECT shift FROM shifts GROUP BY shift HAVING NOT bool_or(on_call) ORDER BY shift');
    assert.ok(empty === undefined, `nobody is on call in shift ${empty?.shift}`);
  },
});
