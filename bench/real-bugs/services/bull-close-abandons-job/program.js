import assert from 'node:assert/strict';
import { post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js' }, worker: { entry: './worker.js', port: null } },
  databases: ['redis'],
  env: { METRICS_URL: 'https://metrics.example' },
  hosts: { 'https://metrics.example': () => Response.json({}) },
  operations: {
    uploadImage: ({ url, random }) => post(`${url}/images/${random.between(100, 1000)}`),
    uploadVideo: ({ url, random }) => post(`${url}/videos/${random.between(500, 3000)}`),
  },
  check({ hosts }) {
    // A queue that has lost Redis may close without waiting.
    const shutdowns = hosts['https://metrics.example'].map(({ body }) => body).filter(({ queueErrors }) => queueErrors === 0);
    const early = shutdowns.filter(({ running }) => running > 0);
    assert.deepEqual(early, [], 'close() returned while jobs were running');
  },
};
