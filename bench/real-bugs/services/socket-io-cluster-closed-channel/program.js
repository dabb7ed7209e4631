import { getJson, post } from '../support/http.js';

export default {
  services: { chat: { entry: './primary.js' } },
  operations: {
    announce: ({ url, id }) => post(`${url}/announcements/${id}`),
    countListeners: ({ url }) => fetch(`${url}/listeners`),
  },
  check: ({ url, eventually }) => eventually(async () => (await getJson(`${url}/listeners`)) === 0),
};
