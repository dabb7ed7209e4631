import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  faults: [],
  operations: { placeOrder: ({ url, round }) => post(`${url}/carts/${round}/order`) },
});
