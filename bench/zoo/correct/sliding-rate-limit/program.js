import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['redis'],
  hosts: { 'https://translate.example': async (request) => Response.json({ text: (await request.json()).text.replace('Page', 'Seite') }) },
  faults: [],
  operations: { translate: ({ url, id }) => post(`${url}/translations`, { text: `Page ${id}` }, { 'x-customer': 'acme' }) },
});
