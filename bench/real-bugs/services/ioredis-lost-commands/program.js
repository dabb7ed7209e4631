import assert from 'node:assert/strict';
import { getJson, post } from '../support/http.js';
import { RECOVERY } from '../support/recovery.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['redis'],
  operations: { subscribe: ({ url, id }) => post(`${url}/subscribers/${id}`) },
  check: ({ urls, eventually }) =>
    eventually(async () => {
      for (const url of urls.api) {
        const { pending } = await getJson(`${url}/metrics`);
        assert.equal(pending, 0, `${url}: commands neither succeeded nor failed`);
      }
    }, RECOVERY),
};
