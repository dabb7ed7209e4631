import assert from 'node:assert/strict';
import { post } from '../support/http.js';
import { RECOVERY } from '../support/recovery.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['redis'],
  operations: { subscribe: ({ url, id }) => post(`${url}/subscribers/${id}`) },
  check: ({ urls, eventually }) =>
    eventually(async () => {
      for (const url of urls.api) {
        const request = fetch(`${url}/subscribers/0`, { method: 'POST', signal: AbortSignal.timeout(10_000) });
        assert.ok((await request.catch(() => null))?.ok, `${url} takes no more subscribers`);
      }
    }, RECOVERY),
};
