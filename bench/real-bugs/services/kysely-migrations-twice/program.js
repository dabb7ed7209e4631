import assert from 'node:assert/strict';

export default {
  services: { api: { entry: './api.js', nodes: 3 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { list: ({ url }) => fetch(`${url}/orders`) },
  async check({ sql }) {
    assert.deepEqual(await sql('SELECT id FROM orders WHERE currency IS NULL'), [], 'the migration did not run');
  },
};
