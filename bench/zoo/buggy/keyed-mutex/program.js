import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js' } },
  hosts: { 'https://rates.example': () => Response.json({ rate: 1.1 }) },
  faults: [],
  operations: { spend: ({ url }) => post(`${url}/budgets/1/expenses`, { cents: 1000, currency: 'EUR' }) },
});
