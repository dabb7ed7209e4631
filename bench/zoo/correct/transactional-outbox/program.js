import { defineProgram } from 'lightcone/programs';
import { idempotencyKey, post } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 }, relay: { entry: './worker.js', nodes: 2, port: null } },
  databases: ['postgres'],
  setup: './schema.sql',
  state: providerState,
  hosts: { 'https://mail.example': provider('msg') },
  operations: { order: ({ url, id }) => post(`${url}/orders`, { email: `buyer${id}@shop.test` }, idempotencyKey(id)) },
});
