import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: {
    gateway: { entry: './gateway.js', env: { STOCK_ADDRESS: 'stock:50051' } },
    stock: { entry: './stock.js', port: 50051 },
  },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    order: ({ url, id }) => fetch(url, { method: 'POST', body: JSON.stringify({ item: 'lamp', id: `order-${id}` }) }),
  },
});
