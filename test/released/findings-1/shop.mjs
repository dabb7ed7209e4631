/** Findings of the serial comparison, on PostgreSQL. */
const post = (url) => fetch(url, { method: 'POST' });

export default {
  name: 'shop',
  services: { api: { entry: './shop-server.mjs', nodes: 2 } },
  databases: ['postgres'],
  setup: './shop.sql',
  faults: [],
  operations: {
    deposit: ({ url }) => post(`${url}/deposit`),
    register: ({ url, round }) => post(`${url}/register/${round}`),
    draw: ({ url }) => post(`${url}/draw`),
    paid: ({ url, id }) => post(`${url}/paid/${id}`),
  },
  atLeastOnce: ['paid'],
};
