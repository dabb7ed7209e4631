import assert from 'node:assert/strict';
import { post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js', nodes: 3 } },
  databases: ['postgres'],
  operations: {
    probe: ({ url }) => fetch(`${url}/health`),
    order: ({ url, id }) => post(`${url}/orders/${id}`),
  },
  async check({ sql, eventually }) {
    await eventually(async () => (await sql("SELECT to_regclass('knex_migrations_lock') AS name"))[0].name);
    const locks = await sql('SELECT * FROM knex_migrations_lock');
    assert.ok(locks.length <= 1, 'the lock table has several rows, so no migration can run');
  },
};
