import assert from 'node:assert/strict';
import { getJson, post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { order: ({ url, id }) => post(`${url}/orders/${id}`) },
  check: ({ urls, eventually }) =>
    eventually(async () => {
      for (const url of urls.api) {
        const { connectionsInUse } = await getJson(`${url}/metrics`);
        assert.equal(connectionsInUse, 0, `${url} never returned a connection to its pool`);
      }
    }),
};
