/** Every acknowledged deposit is in the balance. */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  name: 'lost-update',
  services: { api: { entry: './server.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { deposit: ({ url }) => fetch(`${url}/deposit/1`, { method: 'POST' }) },
  async check({ history, sql }) {
    const [account] = await sql<{ balance: number }>('SELECT balance FROM accounts');
    const balance = account?.balance ?? 0;
    const acknowledged = history.filter(({ ok }) => ok).length;
    // A deposit that was not acknowledged may have been made or not.
    assert.ok(
      balance >= acknowledged && balance <= history.length,
      `${acknowledged} deposits of 1 were acknowledged, but the balance is ${balance}`,
    );
  },
});
