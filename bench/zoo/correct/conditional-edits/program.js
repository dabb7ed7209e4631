import { defineProgram } from 'lightcone/programs';
import { get, json, put } from '../../support/client.js';

async function addItem(url, title) {
  const { items, etag } = await json(get(`${url}/checklists/launch`));
  return put(`${url}/checklists/launch`, { items: [...items, { title, done: false }] }, { 'if-match': etag });
}

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  faults: [],
  operations: {
    async addItem({ url, id }) {
      const response = await addItem(url, `Task ${id}`);
      return response.status === 412 ? addItem(url, `Task ${id}`) : response;
    },
  },
});
