import { defineProgram } from 'lightcone/programs';
import { get, put } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js' } },
  state: providerState,
  hosts: { 'https://notary.example': provider('rcpt') },
  operations: {
    record: ({ url, id }) => put(`${url}/journal/contract-${id}`),
    head: ({ url }) => get(`${url}/journal/head`),
  },
});
