import assert from 'node:assert/strict';
import { getJson, post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js' } },
  operations: {
    order: ({ url, id }) => post(`${url}/reports/${id}`),
    async orderAndCancel({ url, id }) {
      await post(`${url}/reports/${id}`);
      return post(`${url}/cancellations/${id}`);
    },
  },
  check: ({ url, eventually }) =>
    eventually(async () => assert.deepEqual(await getJson(`${url}/reports`), [], 'reports wait, and the pool does not start them')),
};
