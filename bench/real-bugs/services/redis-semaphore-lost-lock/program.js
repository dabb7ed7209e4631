import assert from 'node:assert/strict';
import { post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['redis'],
  operations: { export: ({ url, random }) => post(`${url}/exports/${random.between(20, 300)}`) },
  async check({ redis }) {
    // A lock that is held can really be lost, as during an outage.
    const alarms = await redis('LRANGE', 'lost-locks', 0, -1);
    assert.ok(!alarms.includes('released'), 'locks were reported as lost after their release');
  },
};
