import { defineProgram } from 'lightcone/programs';
import { get, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  faults: [],
  operations: {
    rollOut: ({ url, random }) => put(`${url}/flags/new-checkout`, { rollout: random.between(1, 100) }),
    history: ({ url }) => get(`${url}/audit`),
  },
});
