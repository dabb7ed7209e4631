import { defineProgram } from 'lightcone/programs';
import { idempotencyKey, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  operations: {
    pay: ({ url, id }) => post(`${url}/transfers`, { from: 1, to: 2, cents: 3000 }, idempotencyKey(id)),
    payBack: ({ url, id }) => post(`${url}/transfers`, { from: 2, to: 1, cents: 2000 }, idempotencyKey(id)),
  },
});
