import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  operations: { register: ({ url, round }) => post(`${url}/accounts`, { email: `User${round}@shop.example`, password: 'correct horse' }) },
});
