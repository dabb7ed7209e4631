import { defineProgram } from 'lightcone/programs';
import { get, idempotencyKey, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  operations: {
    save: ({ url, id }) => post(`${url}/savings`, { cents: 2500 }, idempotencyKey(id)),
    overview: ({ url }) => get(`${url}/overview`),
  },
});
