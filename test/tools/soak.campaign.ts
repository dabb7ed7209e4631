import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

function soak(...words: readonly string[]): { readonly status: number | null; readonly stdout: string; readonly stderr: string } {
  return spawnSync(process.execPath, [join(root, 'tools', 'run.js'), join(root, 'tools', 'soak.ts'), ...words], { encoding: 'utf8' });
}

it('`npm run soak` draws a start, and prints the command that repeats what it ran', () => {
  const { status, stdout } = soak('2pc', '--seeds', '2');
  const [, start] = /^Simulating 2pc: seeds (\d{7,}) to \d+\./m.exec(stdout) ?? [];
  expect([status, stdout]).toEqual([0, expect.stringContaining(`Again: npx lightcone simulate 2pc --seed ${start} --seeds 2\n`)]);
  expect(soak('2pc', '--seeds=2', '--seed=7').stdout).toContain('seeds 7 to 8.');
});

it('`npm run soak -- events` refuses a time without a unit, and starts no server', () => {
  expect(soak('events', '--until', '60')).toMatchObject({
    status: 2,
    stdout: '',
    stderr: 'LC_USAGE: --until takes a time such as 20s, 500ms or 5m, not "60"\n',
  });
});
