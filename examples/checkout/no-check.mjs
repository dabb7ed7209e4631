import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  hosts: { 'https://payments.example': () => Response.json({ paid: true }) },
  operations: { checkout: ({ url }) => fetch(`${url}/orders/1/checkout`, { method: 'POST' }) },
});
