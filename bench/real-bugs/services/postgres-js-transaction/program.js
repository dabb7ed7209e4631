import assert from 'node:assert/strict';
import { post } from '../support/http.js';

export default {
  services: { api: { entry: './api.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  env: { RISK_URL: 'https://risk.example' },
  hosts: { 'https://risk.example': () => Response.json({ approved: true }) },
  operations: { transfer: ({ url, id }) => post(`${url}/transfers/${id}`) },
  async check({ sql }) {
    const [{ total }] = await sql('SELECT sum(cents)::integer AS total FROM accounts');
    assert.equal(total, 1_000_000, 'a transfer was applied in part');
  },
};
