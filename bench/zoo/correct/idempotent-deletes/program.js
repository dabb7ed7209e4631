import { defineProgram } from 'lightcone/programs';
import { put, remove } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  faults: [],
  operations: {
    like: ({ url, round, id }) => put(`${url}/comments/${round}/likes/user${id}`),
    deleteComment: ({ url, round }) => remove(`${url}/comments/${round}`),
  },
});
