/** Every acknowledged sale is counted. */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  name: 'expiring-lock',
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres', 'redis'],
  setup: './schema.sql',
  operations: { sell: ({ url }) => fetch(`${url}/sell/1`, { method: 'POST' }) },
  async check({ history, sql }) {
    const [item] = await sql<{ sold: number }>('SELECT sold FROM items');
    const acknowledged = history.filter(({ ok }) => ok).length;
    assert.ok((item?.sold ?? 0) >= acknowledged, `${acknowledged} sales were acknowledged, but ${item?.sold} are counted`);
  },
});
