import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

const order = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ count: 1 }) };

export default defineProgram({
  services: { api: { entry: './src/main.ts', nodes: 2 } },
  databases: ['postgres'],
  setup: './src/migrate.ts',
  operations: {
    order: ({ url }) => fetch(`${url}/products/1/orders`, order),
    list: ({ url }) => fetch(`${url}/products`),
  },
  async check({ sql }) {
    const [{ total }] = await sql('SELECT (stock + (SELECT coalesce(sum(count), 0) FROM orders))::integer AS total FROM products');
    assert.equal(total, 1000);
  },
});
