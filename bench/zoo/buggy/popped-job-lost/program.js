import { defineProgram } from 'lightcone/programs';
import { put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js' }, worker: { entry: './worker.js', port: null } },
  databases: ['redis'],
  operations: { upload: ({ url, id }) => put(`${url}/images/photo-${id}`, { source: `/uploads/${id}.jpg` }) },
});
