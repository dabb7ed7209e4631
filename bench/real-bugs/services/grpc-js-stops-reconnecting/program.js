import assert from 'node:assert/strict';
import { RECOVERY } from '../support/recovery.js';

export default {
  services: { api: { entry: './api.js' }, stock: { entry: './stock.js', port: 50051 } },
  env: { STOCK_URL: 'http://stock:50051' },
  operations: { view: ({ url, id }) => fetch(`${url}/products/${id}`) },
  check: ({ url, eventually }) =>
    eventually(async () => {
      const answer = await (await fetch(`${url}/products/1`)).text();
      assert.equal(answer, '{"units":7}', `the client never reaches the server again: ${answer}`);
    }, RECOVERY),
};
