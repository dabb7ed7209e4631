/** Each acknowledged job credits its bonus exactly once. */
import assert from 'node:assert/strict';
import { defineProgram } from 'lightcone/programs';

export default defineProgram({
  name: 'job-twice',
  services: { api: { entry: './server.js' }, worker: { entry: './worker.js', nodes: 2 } },
  databases: ['postgres'],
  setup: './schema.sql',
  operations: { reward: ({ url, id }) => fetch(`${url}/reward/${id}`, { method: 'POST' }) },
  async check({ history, sql, eventually }) {
    await eventually(async () => assert.deepEqual(await sql('SELECT id FROM jobs'), [], 'jobs are left in the queue'));
    const bonuses = await sql<{ job: number }>('SELECT job FROM bonuses');
    for (const { id, ok } of history) {
      const times = bonuses.filter(({ job }) => job === id).length;
      assert.ok(times <= 1, `job ${id} ran ${times} times`);
      assert.ok(times === 1 || !ok, `job ${id} was acknowledged, but never ran`);
    }
  },
});
