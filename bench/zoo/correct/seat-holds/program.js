import { defineProgram } from 'lightcone/programs';
import { json, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  operations: {
    async buySeat({ url, round, id }) {
      const { token } = await json(post(`${url}/seats/A${round}/hold`, { customer: `customer${id}` }));
      return post(`${url}/seats/A${round}/confirm`, { token });
    },
  },
});
