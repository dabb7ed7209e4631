import { defineProgram } from 'lightcone/programs';
import { get, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres', 'redis'],
  setup: './schema.sql',
  faults: [],
  operations: {
    read: ({ url, round }) => get(`${url}/posts/${round}`),
    edit: ({ url, round, id }) => put(`${url}/posts/${round}`, { text: `Edit ${id}` }),
  },
});
