import { post } from '../support/http.js';
import { assertStored } from '../support/stored.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { order: ({ url, id }) => post(`${url}/orders/${id}`) },
  async check({ sql, history }) {
    const orders = await sql('SELECT id FROM orders');
    assertStored(
      history,
      orders.map(({ id }) => id),
    );
  },
};
