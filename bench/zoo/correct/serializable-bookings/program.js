import { defineProgram } from 'lightcone/programs';
import { get, put } from '../../support/client.js';

export default defineProgram({
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: {
    bookMorning: ({ url, round, id }) => put(`${url}/bookings/ref-${id}`, { day: round, from: 9, to: 12 }),
    bookAfternoon: ({ url, round, id }) => put(`${url}/bookings/ref-${id}`, { day: round, from: 13, to: 17 }),
    calendar: ({ url, round }) => get(`${url}/days/${round}`),
  },
});
