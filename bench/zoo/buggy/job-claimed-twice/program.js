import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js' }, worker: { entry: './worker.js', nodes: 2, port: null } },
  databases: ['mongodb'],
  state: providerState,
  hosts: { 'https://mail.example': provider('msg') },
  faults: [],
  operations: { remind: ({ url, id }) => post(`${url}/reminders`, { to: `patient${id}@clinic.test` }) },
});
