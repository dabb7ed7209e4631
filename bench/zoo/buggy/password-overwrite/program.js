import { defineProgram } from 'lightcone/programs';
import { patch, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  faults: [],
  operations: {
    rename: ({ url, id }) => patch(`${url}/users/1`, { displayName: `Ada ${id}` }),
    changePassword: ({ url, id }) => put(`${url}/users/1/password`, { password: `correct horse ${id}` }),
  },
});
