/** No refund is paid out twice. */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  name: 'retry',
  services: { api: { entry: './server.js', nodes: 2 } },
  state: () => ({ keys: new Set<string>(), paid: [] as string[] }),
  hosts: {
    async 'https://payments.example'(request, { state: { keys, paid } }) {
      const [key, refund] = [request.headers.get('idempotency-key'), await request.text()];
      if (key === null || !keys.has(key)) paid.push(refund);
      if (key !== null) keys.add(key);
      return Response.json({ refunded: true });
    },
  },
  operations: { refund: ({ url, id }) => fetch(`${url}/refund/${id}`, { method: 'POST' }) },
  check({ state: { paid } }) {
    const twice = paid.find((refund, i) => paid.indexOf(refund) !== i);
    assert.ok(twice === undefined, `refund ${twice} was paid twice`);
  },
});
