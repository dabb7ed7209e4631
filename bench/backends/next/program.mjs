export default {
  command: 'next start',
  databases: ['postgres'],
  setup: './schema.sql',
  faults: [],
  operations: { like: ({ url }) => fetch(`${url}/api/likes`, { method: 'POST' }) },
};
