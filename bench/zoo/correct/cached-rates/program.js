import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js' } },
  hosts: { 'https://rates.example': () => Response.json({ rate: 0.92 }) },
  faults: [],
  operations: { quote: ({ url, random }) => post(`${url}/quotes`, { currency: 'EUR', cents: random.between(100, 10_000) }) },
});
