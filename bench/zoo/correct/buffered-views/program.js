import { defineProgram } from 'lightcone/programs';
import { get, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js' } },
  faults: [],
  operations: {
    view: ({ url }) => post(`${url}/pages/pricing/views`),
    statistics: ({ url }) => get(`${url}/pages/pricing`),
  },
});
