import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  faults: [],
  operations: { renew: ({ url, round }) => post(`${url}/subscriptions/${round}/renewals`) },
});
