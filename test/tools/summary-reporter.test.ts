import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../../tools/modules.ts';

it('while a file runs, the progress of a level names it and the tests that have failed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-progress-'));
  const level = `sample-${process.pid}`;
  const resultFile = (name: string): string => join(root, '.lightcone', 'results', `${level}-${name}`);
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
    for (const name of ['progress', 'times', 'failed', 'vitest']) rmSync(resultFile(name), { force: true });
  });
  const seen = join(folder, 'seen');
  // Vitest starts the larger file first.
  writeFileSync(join(folder, 'first.test.mjs'), `it('breaks', () => expect(1).toBe(2));${'\n'.repeat(2000)}`);
  writeFileSync(
    join(folder, 'second.test.mjs'),
    `import { readFileSync, writeFileSync } from 'node:fs';
    const read = () => readFileSync(${JSON.stringify(resultFile('progress'))}, 'utf8');
    it('reads the progress file', async () => {
      await expect.poll(read, { timeout: 60_000 }).toMatch(/^1 of .*second.*breaks/s);
      writeFileSync(${JSON.stringify(seen)}, read());
    }, 90_000);`,
  );
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const reporter = `--reporter=${join(root, 'tools', 'summary-reporter.ts')}`;
  const env = { ...process.env, LIGHTCONE_SUITE: level };
  spawnSync(process.execPath, [vitest, 'run', '--globals', '--maxWorkers=1', '--no-cache', reporter], { cwd: folder, env });
  expect(readFileSync(seen, 'utf8')).toBe('1 of 2 files had ended\nstill running: second.test.mjs\nfailed: first.test.mjs: breaks\n');
  expect(readFileSync(resultFile('vitest'), 'utf8')).toBe('1 1 0\n');
});
