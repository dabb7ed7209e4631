/** The new release renames a column that the old one still uses. */
export default {
  name: 'rollout',
  services: { api: { entry: './new/server.mjs', nodes: 2 } },
  databases: ['postgres'],
  setup: './new/migrations',
  upgradeFrom: './old',
  operations: { register: ({ url, round }) => fetch(`${url}/register/${round}`, { method: 'POST' }) },
};
