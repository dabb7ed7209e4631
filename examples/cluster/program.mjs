import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  entry: './server.js',
  nodes: 1,
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { book: ({ url, round, id }) => fetch(`${url}/${round}/guest-${id}`, { method: 'POST' }) },
});
