import { defineProgram } from 'lightcone/programs';
import { patch } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    setTheme: ({ url, round }) => patch(`${url}/users/${round}/preferences`, { theme: 'dark' }),
    setLanguage: ({ url, round }) => patch(`${url}/users/${round}/preferences`, { language: 'de' }),
  },
});
