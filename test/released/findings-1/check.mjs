/** Each instance counts for itself, so `check` fails. */
export default {
  name: 'check',
  services: { api: { entry: './memory-server.mjs', nodes: 2 } },
  compare: false,
  faults: [],
  operations: { add: async ({ url }) => (await fetch(`${url}/add`)).json() },
  check({ history }) {
    if (new Set(history.map(({ value }) => value)).size < history.length)
      throw new Error(`one of ${history.length} numbers was given twice`);
  },
};
