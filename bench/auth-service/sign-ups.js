/** A user's test of the service, under node:test. It writes the peak memory of its process to the file that RESULT names. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { checkProgram } from '../../src/services/simulated-runner/index.ts';

test('no address has two accounts', async () => {
  const { runs } = await checkProgram({
    services: { accounts: { entry: new URL('server.js', import.meta.url), nodes: 2 } },
    databases: ['postgres'],
    setup: new URL('migrate.js', import.meta.url),
    seeds: Number(process.env.SEEDS),
    operations: {
      signUp: ({ url, round }) =>
        fetch(`${url}/api/auth/sign-up/email`, {
          method: 'POST',
          headers: { 'content-type': 'application/json', origin: 'http://accounts.example' },
          body: JSON.stringify({ name: 'Ada', email: `ada${round}@accounts.example`, password: 'correct horse battery' }),
        }),
    },
    async check({ sql }) {
      const [{ accounts, addresses }] = await sql('SELECT count(*) AS accounts, count(DISTINCT email) AS addresses FROM "user"');
      assert.equal(accounts, addresses);
    },
  });
  const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage();
  writeFileSync(process.env.RESULT, JSON.stringify({ runs, peakBytes: maxRSS * 1024, cpuMs: (userCPUTime + systemCPUTime) / 1000 }));
});
