import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../../tools/modules.ts';

it('the progress of a level names the running file and the failed tests, and the messages of failures are kept', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-progress-'));
  const level = `sample-${process.pid}`;
  const resultFile = (name: string): string => join(root, '.lightcone', 'results', `${level}-${name}`);
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
    for (const name of ['progress', 'times', 'failed', 'failure-log', 'vitest']) rmSync(resultFile(name), { force: true });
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
    }, 90_000);
    describe('suite', () => {
      afterAll(() => { throw new Error('line\\n'.repeat(50) + 'last line', { cause: new RangeError('the cause') }); });
      it('leaves a rejection', () => { Promise.reject(new Error('nobody waits')); return new Promise((resolve) => setImmediate(resolve)); });
    });`,
  );
  mkdirSync(dirname(resultFile('failure-log')), { recursive: true });
  writeFileSync(resultFile('failure-log'), 'an earlier run\n');
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const reporter = `--reporter=${join(root, 'tools', 'summary-reporter.ts')}`;
  const env = { ...process.env, LIGHTCONE_SUITE: level };
  spawnSync(process.execPath, [vitest, 'run', '--globals', '--maxWorkers=1', '--no-cache', '--no-isolate', reporter], { cwd: folder, env });
  expect(readFileSync(seen, 'utf8')).toBe('1 of 2 files had ended\nstill running: second.test.mjs\nfailed: first.test.mjs: breaks\n');
  expect(readFileSync(resultFile('vitest'), 'utf8')).toBe('2 3 0\n');
  const [summary, log] = ['failed', 'failure-log'].map((name) => readFileSync(resultFile(name), 'utf8'));
  for (const text of [summary, log]) {
    expect(text).toMatch(/failed: first.test.mjs: breaks\n {4}AssertionError: expected 1 to be 2.*\n +at .*first.test.mjs:1:/);
    expect(text).toContain('\n    - 2\n    + 1\n');
    expect(text).toContain('failed: second.test.mjs: suite\n    Error: line\n');
    expect(text).toContain('failed: outside the tests\n    Error: nobody waits\n');
  }
  expect(summary).not.toContain('last line');
  expect(log).toMatch(/^an earlier run\n.*last line.*RangeError: the cause.*earlier in its process: first.test.mjs\n/s);
});
