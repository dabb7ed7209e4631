import { defineProgram } from 'lightcone/programs';
import { get, idempotencyKey, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    topUp: ({ url, round, id }) => post(`${url}/wallets/${round}/top-ups`, { cents: 500 }, idempotencyKey(id)),
    balance: ({ url, round }) => get(`${url}/wallets/${round}`),
  },
});
