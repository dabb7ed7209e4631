/** The lock file of a killed process stops each later one. */
export default {
  name: 'stays-down',
  services: { api: { entry: './memory-server.mjs', env: { LOCK_FILE: 'lock' } } },
  compare: false,
  faults: ['kill'],
  operations: { add: ({ url }) => fetch(`${url}/add`) },
};
