import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it('examples/monitor.ts has at most 25 lines, and prints its alerts and metrics', () => {
  expect(readFileSync('examples/monitor.ts', 'utf8').trimEnd().split('\n').length).toBeLessThanOrEqual(25);
  const lines = execFileSync(process.execPath, ['examples/monitor.ts'], { encoding: 'utf8' }).split('\n');
  expect(lines.slice(0, 3)).toEqual([
    'firing warning: Replication lag of replica-2 is 12000 ms, above 10000 ms.',
    'firing critical: Split-brain detected: 2 leaders elected (node-1, node-4).',
    'resolved critical: Split-brain detected: 2 leaders elected (node-1, node-4).',
  ]);
  expect(lines).toContain('lightcone_active_leaders{cluster="default"} 1');
});
