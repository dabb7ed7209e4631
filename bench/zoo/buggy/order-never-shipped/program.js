import { defineProgram } from 'lightcone/programs';
import { idempotencyKey, post } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js' } },
  state: providerState,
  hosts: { 'https://warehouse.example': provider('shp') },
  operations: { order: ({ url, id }) => post(`${url}/orders`, { sku: 'lamp' }, idempotencyKey(id)) },
});
