export default {
  command: 'puma --environment production --bind tcp://127.0.0.1:$PORT',
  databases: ['postgres'],
  setup: './schema.sql',
  faults: [],
  operations: { join: ({ url }) => fetch(`${url}/members`, { method: 'POST', body: new URLSearchParams({ name: 'ada' }) }) },
};
