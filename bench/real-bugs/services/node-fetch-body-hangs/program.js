import assert from 'node:assert/strict';
import { getJson } from '../support/http.js';

export default {
  services: { api: { entry: './api.js' }, reports: { entry: './reports.js', port: 8080 } },
  env: { REPORTS_URL: 'http://reports:8080' },
  operations: { export: ({ url, id }) => fetch(`${url}/exports/${id}`) },
  check: ({ url, eventually }) =>
    eventually(async () => {
      const { downloads } = await getJson(`${url}/metrics`);
      assert.equal(downloads, 0, 'downloads neither ended nor failed');
    }),
};
