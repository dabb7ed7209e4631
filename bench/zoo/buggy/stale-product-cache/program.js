import { defineProgram } from 'lightcone/programs';
import { get, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres', 'redis'],
  setup: './schema.sql',
  faults: [],
  operations: {
    view: ({ url, round }) => get(`${url}/products/${round}`),
    reprice: ({ url, round, id }) => put(`${url}/products/${round}/price`, { cents: 5000 + id }),
  },
});
