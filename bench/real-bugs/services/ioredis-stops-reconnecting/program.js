import assert from 'node:assert/strict';
import { getJson, post } from '../support/http.js';
import { RECOVERY } from '../support/recovery.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['redis'],
  operations: { view: ({ url, round }) => post(`${url}/views/${round}`) },
  check: ({ urls, eventually }) =>
    eventually(async () => {
      for (const url of urls.api) {
        const health = await getJson(`${url}/health`).catch((error) => error.message);
        assert.equal(health, 'PONG', `${url} never reconnected to Redis`);
      }
    }, RECOVERY),
};
