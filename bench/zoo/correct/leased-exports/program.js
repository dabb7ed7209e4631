import { defineProgram } from 'lightcone/programs';
import { put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js' }, worker: { entry: './worker.js', nodes: 2, port: null } },
  databases: ['mysql'],
  setup: './schema.sql',
  hosts: { 'https://storage.example': () => Response.json({ stored: true }) },
  operations: { requestExport: ({ url, round }) => put(`${url}/exports/week-${round}`) },
});
