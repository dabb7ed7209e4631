import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  faults: [],
  operations: { shorten: ({ url, id }) => post(`${url}/links`, { target: `https://blog.example/posts/${id}` }) },
});
