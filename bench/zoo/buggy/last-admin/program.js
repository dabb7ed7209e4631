import { defineProgram } from 'lightcone/programs';
import { put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  operations: {
    demoteAda: ({ url, round }) => put(`${url}/teams/${round}/members/ada/role`, { role: 'viewer' }),
    demoteBob: ({ url, round }) => put(`${url}/teams/${round}/members/bob/role`, { role: 'viewer' }),
  },
});
