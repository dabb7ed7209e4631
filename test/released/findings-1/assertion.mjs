/** An assertion in an operation fails. */
import assert from 'node:assert/strict';

export default {
  name: 'assertion',
  services: { api: { entry: './memory-server.mjs' } },
  compare: false,
  faults: [],
  operations: {
    async add({ url }) {
      const count = await (await fetch(`${url}/add`)).json();
      assert.ok(count < 3, `the cart "main" has ${count} items, which is too many`);
    },
  },
};
