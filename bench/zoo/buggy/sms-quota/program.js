import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['redis'],
  state: providerState,
  hosts: { 'https://sms.example': provider('sms') },
  faults: [],
  operations: { send: ({ url, id }) => post(`${url}/customers/1/messages`, { to: '+15550100', text: `Parcel ${id} is on its way` }) },
});
