import { defineProgram } from 'lightcone/programs';
import { put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  hosts: { 'https://search.example': () => Response.json({ indexed: true }) },
  faults: [],
  operations: { retitle: ({ url, round, id }) => put(`${url}/articles/${round}`, { title: `Ten tips, part ${id}` }) },
});
