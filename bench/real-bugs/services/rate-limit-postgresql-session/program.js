import assert from 'node:assert/strict';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './store.js',
  operations: { browse: ({ url }) => fetch(`${url}/products`) },
  check({ history }) {
    const failed = history.filter(({ value }) => /duplicate key/.test(value?.error));
    assert.equal(failed.length, 0, 'the rate limiter failed with a duplicate key');
  },
};
