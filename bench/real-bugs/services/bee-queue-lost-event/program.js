import assert from 'node:assert/strict';
import { getJson, post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js' }, worker: { entry: './worker.js', port: null } },
  databases: ['redis'],
  operations: { upload: ({ url, id }) => post(`${url}/thumbnails/${id}`) },
  async check({ url, eventually }) {
    const missed = await eventually(() => getJson(`${url}/missed-events`));
    assert.deepEqual(missed, [], 'jobs succeeded without an event of their own');
  },
};
