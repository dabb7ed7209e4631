import assert from 'node:assert/strict';
import { post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { save: ({ url, round }) => post(`${url}/sessions/${round}`) },
  check({ history }) {
    const failed = history.filter(({ value }) => /duplicate key/.test(value?.error));
    assert.equal(failed.length, 0, 'saving a session failed with a duplicate key');
  },
};
