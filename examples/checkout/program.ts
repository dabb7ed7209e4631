/** Customers check out, sometimes twice at once. No order may be charged twice: npx lightcone simulate ./examples/checkout/program.ts */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

interface Charge {
  readonly order: number;
  readonly key: string | null;
}

export default defineProgram({
  name: 'checkout',
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  state: () => ({ charges: [] as Charge[] }),
  hosts: {
    // Like real providers, it carries out a request only once for each idempotency key.
    async 'https://payments.example'(request, { state: { charges } }) {
      const { order } = (await request.json()) as Charge;
      const key = request.headers.get('idempotency-key');
      if (key === null || !charges.some((charge) => charge.key === key)) charges.push({ order, key });
      return Response.json({ paid: true });
    },
  },
  operations: {
    checkout: ({ url, round }) => fetch(`${url}/orders/${round}/checkout`, { method: 'POST' }),
  },
  async check({ sql, state: { charges } }) {
    for (const { id, status } of await sql<{ id: number; status: string }>('SELECT id, status FROM orders ORDER BY id')) {
      const times = charges.filter(({ order }) => order === id).length;
      assert.ok(times <= 1, `order ${id} was charged ${times} times`);
      assert.ok(status === 'open' || times === 1, `order ${id} is paid without a charge`);
    }
  },
});
