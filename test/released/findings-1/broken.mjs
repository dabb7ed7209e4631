/** A failed outside call never releases its mutex. */
export default {
  name: 'broken',
  services: { api: { entry: './memory-server.mjs' } },
  compare: false,
  hosts: { 'https://rates.example': () => Response.json({ rate: 2 }) },
  faults: ['loss'],
  operations: { quote: ({ url }) => fetch(`${url}/quote`) },
};
