import { defineProgram } from 'lightcone/programs';
import { idempotencyKey, post } from '../../support/client.js';
import { provider, providerState } from '../../support/stubs.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  state: providerState,
  hosts: { 'https://payments.example': provider('ch', ({ card }) => ({ status: card === 'tok_expired' ? 'declined' : 'paid' })) },
  operations: {
    buy: ({ url, id }) => post(`${url}/purchases`, { sku: 'lamp', card: 'tok_visa' }, idempotencyKey(id)),
    buyWithExpiredCard: ({ url, id }) => post(`${url}/purchases`, { sku: 'lamp', card: 'tok_expired' }, idempotencyKey(id)),
  },
});
