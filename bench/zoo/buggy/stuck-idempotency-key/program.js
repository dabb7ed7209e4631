import { defineProgram } from 'lightcone/programs';
import { idempotencyKey, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['redis'],
  operations: { open: ({ url, id }) => post(`${url}/tickets`, { subject: `Printer ${id} is on fire` }, idempotencyKey(id)) },
});
