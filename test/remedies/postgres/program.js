import { defineProgram } from 'lightcone/programs';

const names = ['register', 'subscribe', 'cancel', 'buy', 'book', 'redeem', 'tag', 'copyTags', 'openProject', 'order', 'addToCart'];

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  faults: [],
  operations: {
    ...Object.fromEntries(names.map((name) => [name, ({ url }) => fetch(`${url}/${name}`, { method: 'POST' })])),
    sign: ({ url, id }) => fetch(`${url}/sign/${id}`, { method: 'POST' }),
  },
});
