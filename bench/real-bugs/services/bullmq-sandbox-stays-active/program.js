import assert from 'node:assert/strict';
import { post } from '../support/http.js';
import { RECOVERY } from '../support/recovery.js';

export default {
  services: { api: { entry: './api.js' }, worker: { entry: './worker.js', port: null } },
  databases: ['redis'],
  operations: { upload: ({ url, random }) => post(`${url}/videos/${random.between(500, 3000)}`) },
  check: ({ redis, eventually }) =>
    eventually(async () => {
      assert.deepEqual(await redis('LRANGE', 'bull:videos:active', '0', '-1'), [], 'jobs stay active');
    }, RECOVERY),
};
