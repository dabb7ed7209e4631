import assert from 'node:assert/strict';
import { post } from '../support/http.js';
import { RECOVERY } from '../support/recovery.js';

export default {
  services: { api: { entry: './api.js' }, worker: { entry: './worker.js', port: null } },
  databases: ['redis'],
  operations: { order: ({ url, id }) => post(`${url}/invoices/${id}`) },
  check: ({ redis, eventually }) =>
    eventually(async () => {
      assert.equal(await redis('LLEN', 'bull:invoices:wait'), 0, 'jobs wait, and the worker does not fetch them');
    }, RECOVERY),
};
