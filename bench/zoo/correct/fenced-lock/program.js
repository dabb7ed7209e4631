import { defineProgram } from 'lightcone/programs';
import { put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['redis'],
  hosts: { 'https://maps.example': (request) => Response.json({ km: 12 * request.url.split(',').length }) },
  operations: { addStop: ({ url, round, id }) => put(`${url}/routes/${round}/stops/depot-${id}`) },
});
