/** The example with a liar, on real processes. Its nodes inherit the standard error, so `close` also proves that they have ended. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { root } from '../../tools/modules.ts';

test('four processes agree despite one liar, a naive majority vote does not, and no process is left', async () => {
  const child = spawn(process.execPath, ['tools/run.js', 'examples/byzantine-cluster/compare.ts'], { cwd: root });
  const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  expect([code, err]).toEqual([0, '']);
  const printed = out.replace(/http:\/\/127\.0\.0\.1:\d+/g, 'NODE').replace(/lightcone_\w+_/g, '');
  expect(printed.trimEnd().split('\n')).toEqual([
    'PASS the relaying vote (running, 4 nodes): lies in 10 of 10 attempts',
    'FAIL the naive vote (running, 4 nodes): lies in 10 of 10 attempts',
    "  with NODE set to lie, honest nodes disagree: NODE decided 'p2', NODE decided 'abort'",
  ]);
});
