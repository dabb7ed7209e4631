import { defineProgram } from 'lightcone/programs';
import { post, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    signUp: ({ url, round }) => post(`${url}/users`, { email: `user${round}@mail.example`, password: 'correct horse' }),
    setPassword: ({ url, round, id }) => put(`${url}/users/user${round}@mail.example/password`, { password: `battery staple ${id}` }),
  },
});
