import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  faults: [],
  operations: {
    upload: ({ url }) => fetch(`${url}/drives/1/files`, { method: 'POST' }),
    uploadElsewhere: ({ url }) => fetch(`${url}/drives/2/files`, { method: 'POST' }),
  },
});
