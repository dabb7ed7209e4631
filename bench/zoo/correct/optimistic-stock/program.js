import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  faults: [],
  operations: {
    pick: ({ url }) => post(`${url}/items/lamp/movements`, { delta: -2 }),
    restock: ({ url }) => post(`${url}/items/lamp/movements`, { delta: 3 }),
  },
});
