import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  state: providerState,
  hosts: { 'https://payments.example': provider('re') },
  operations: { refund: ({ url, round }) => post(`${url}/orders/${round}/refund`) },
});
