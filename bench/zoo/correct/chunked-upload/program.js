import { defineProgram } from 'lightcone/programs';
import { idempotencyKey, json, post, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    async upload({ url, id }) {
      const upload = await json(post(`${url}/uploads`, { name: `report-${id}.txt` }, idempotencyKey(id)));
      for (const number of [1, 2])
        await json(put(`${url}/uploads/${upload.id}/parts/${number}`, { data: `page ${number} of report ${id}\n` }));
      return post(`${url}/uploads/${upload.id}/complete`, { parts: 2 });
    },
  },
});
