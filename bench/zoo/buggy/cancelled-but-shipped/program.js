import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js' } },
  hosts: { 'https://carrier.example': () => Response.json({ cents: 690 }) },
  faults: [],
  operations: {
    ship: ({ url, round }) => post(`${url}/orders/${round}/ship`),
    cancel: ({ url, round }) => post(`${url}/orders/${round}/cancel`),
  },
});
