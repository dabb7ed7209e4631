import { defineProgram } from 'lightcone/programs';
import { get, json, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  faults: [],
  operations: {
    async edit({ url, id }) {
      const page = await json(get(`${url}/pages/home`));
      return put(`${url}/pages/home`, { text: `${page.text}\n* item ${id}`, baseRevision: page.revision });
    },
  },
});
