/** A crash that the serial comparison finds. */
export default {
  name: 'overlap',
  services: { api: { entry: './memory-server.mjs' } },
  hosts: { 'https://rates.example': () => Response.json({ rate: 2 }) },
  faults: [],
  operations: { convert: ({ url }) => fetch(`${url}/convert`) },
};
