/** A timer throws an error that nobody catches. */
export default {
  name: 'crash',
  services: { api: { entry: './memory-server.mjs' } },
  compare: false,
  faults: [],
  operations: { flush: ({ url }) => fetch(`${url}/flush`) },
};
