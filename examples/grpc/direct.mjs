import { promisify } from 'node:util';
import { credentials } from '@grpc/grpc-js';
import { defineProgram } from 'lightcone/programs';
import { Stock } from './proto.js';

async function call(url, method, request) {
  const client = new Stock(new URL(url).host, credentials.createInsecure());
  try {
    return await promisify(client[method]).call(client, request);
  } finally {
    client.close();
  }
}

export default defineProgram({
  services: { stock: { entry: './stock.js', port: 50051, nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    order: ({ url, id }) => call(url, 'reserve', { item: 'lamp', id: `order-${id}` }),
  },
});
