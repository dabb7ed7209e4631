import { defineProgram } from 'lightcone/programs';
import { put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['redis'],
  hosts: { 'https://prices.example': () => Response.json({ cents: 1299 }) },
  operations: { addItem: ({ url, round, id }) => put(`${url}/carts/${round}/items/sku-${id}`, { quantity: 1 }) },
});
