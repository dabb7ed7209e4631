import { defineProgram } from 'lightcone/programs';
import { put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    writeAsAcme: ({ url, id }) => put(`${url}/notes/plan-${id}`, { text: 'Buy anvils' }, { 'x-tenant': 'acme' }),
    writeAsGlobex: ({ url, id }) => put(`${url}/notes/memo-${id}`, { text: 'Move to Cypress Creek' }, { 'x-tenant': 'globex' }),
  },
});
