/** `npm start`, as the README promises it. */
import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { expectExcerpt } from '../support/excerpt.ts';

it('`npm start` shows a race with its lines and a working remedy, then the validation and the next command', () => {
  const { status, stdout, stderr } = spawnSync('npm', ['start'], { cwd: root, encoding: 'utf8', env: { ...process.env, COLUMNS: '80' } });
  expect(status, stdout + stderr).toBe(0);
  expectExcerpt(
    stdout,
    `FINDING 1 race:redeem+redeem:redemptions Two requests POST /redeem/ada overlap (check-then-insert)
    ... examples/voucher/server.js:12 if (findRedemption.get(customer)) return 409;
    ... examples/voucher/server.js:14 addRedemption.run(customer, cents);
    ... Remedy (tried, works): ... CREATE UNIQUE INDEX ... ON redemptions (customer);
    ... PASS: raft had no split brain ...`,
  );
  expect(stdout.trimEnd().split('\n').length).toBeLessThanOrEqual(35);
  expect(stdout).toMatch(/\n {2}npx lightcone record\n$/);
});
