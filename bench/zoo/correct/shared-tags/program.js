import { defineProgram } from 'lightcone/programs';
import { get, post } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['mysql'],
  setup: './schema.sql',
  faults: [],
  operations: {
    tagBeach: ({ url, round }) => post(`${url}/photos/${round}/tags`, { names: ['beach', `trip-${round}`] }),
    tagFamily: ({ url, round }) => post(`${url}/photos/${round}/tags`, { names: [`trip-${round}`, 'family'] }),
    list: ({ url, round }) => get(`${url}/photos/${round}/tags`),
  },
});
