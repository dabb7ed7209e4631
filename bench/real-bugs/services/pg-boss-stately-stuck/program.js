import assert from 'node:assert/strict';
import { post } from '../support/http.js';

const DRAINED = { timeoutMs: 5 * 60_000 };

export default {
  services: { api: { entry: './api.js' }, worker: { entry: './worker.js', port: null } },
  databases: ['postgres'],
  setup: './setup.js',
  env: { SEARCH_URL: 'https://search.example' },
  hosts: { 'https://search.example': () => Response.json({ indexed: true }) },
  operations: { edit: ({ url, random }) => post(`${url}/products/${random.pick(['chair', 'table'])}`) },
  check: ({ sql, eventually }) =>
    eventually(async () => {
      const waiting = await sql("SELECT singleton_key FROM pgboss.job WHERE name = 'reindex' AND state IN ('created', 'retry')");
      const keys = new Set(waiting.map((job) => job.singleton_key));
      assert.equal(keys.size, waiting.length, 'the queue is stuck on a retry and a new job with one key');
      assert.deepEqual(waiting, [], 'jobs never ran');
    }, DRAINED),
};
