import { defineProgram } from 'lightcone/programs';
import { post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mongodb'],
  setup: './setup.js',
  faults: [],
  operations: { addTrack: ({ url, id }) => post(`${url}/playlists/party/tracks`, { title: `Track ${id}` }) },
});
