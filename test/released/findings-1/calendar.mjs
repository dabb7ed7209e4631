/** The next month lacks the day. */
export default {
  name: 'calendar',
  services: { api: { entry: './memory-server.mjs' } },
  compare: false,
  faults: ['calendar'],
  operations: { renew: ({ url }) => fetch(`${url}/renew`) },
};
