import assert from 'node:assert/strict';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  env: { PRICING_URL: 'https://pricing.example' },
  state: () => ({ quotes: 0 }),
  hosts: { 'https://pricing.example': (_request, { state }) => Response.json({ quote: ++state.quotes }) },
  operations: { quote: ({ url, round }) => fetch(`${url}/quotes/${round}`) },
  check({ history }) {
    const answers = history.filter(({ ok }) => ok).map(({ value }) => value);
    for (const same of Map.groupBy(answers, ({ instance, product }) => `${instance} ${product}`).values())
      assert.equal(new Set(same.map(({ quote }) => quote)).size, 1, 'one process loaded a cached value several times');
  },
};
