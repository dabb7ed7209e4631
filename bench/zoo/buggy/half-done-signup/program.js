import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { signUp: ({ url, round }) => post(`${url}/signup`, { email: `user${round}@mail.example`, password: 'correct horse' }) },
});
