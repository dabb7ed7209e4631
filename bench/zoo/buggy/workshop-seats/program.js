import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { register: ({ url, id }) => post(`${url}/workshops/1/registrations`, { email: `guest${id}@mail.example` }) },
});
