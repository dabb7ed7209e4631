import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js' } },
  state: providerState,
  hosts: { 'https://payments.example': provider('ch') },
  operations: { pay: ({ url, round }) => post(`${url}/invoices/${round}/pay`) },
});
