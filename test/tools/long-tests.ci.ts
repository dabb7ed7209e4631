/** What real runs of Vitest leave in the table of long tests. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { type LatestRun, readTable, TABLE, writeTable } from '../../tools/long-tests/table.ts';
import { root } from '../../tools/modules.ts';

const EARLIER: LatestRun = { result: 'passed', commit: 'abcd1234', date: '2020-01-01 00:00', seconds: 900, lastPass: '2020-01-01 00:00' };
const PASSES = "it('passes', () => {});";
const pathOf = (name: string): string => `test/${name}.campaign.ts`;

/** A repository with these campaigns, all of which have passed earlier. */
function projectWith(campaigns: { readonly [name: string]: string }) {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-long-tests-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'test'));
  for (const [name, text] of Object.entries(campaigns)) writeFileSync(join(folder, pathOf(name)), text);
  writeTable(folder, new Map(Object.keys(campaigns).map((name) => [pathOf(name), EARLIER])));
  const test = { include: ['test/*.ts'], globals: true, testTimeout: 0, reporters: [join(root, 'tools/long-tests/reporter.ts')] };
  writeFileSync(join(folder, 'vitest.config.mjs'), `export default ${JSON.stringify({ test })};`);
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  const git = (...args: string[]): string => execFileSync('git', [...identity, ...args], { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  for (const args of [['init'], ['add', '.'], ['commit', '-m', 'first']]) git(...args);
  return {
    folder,
    commit: git('rev-parse', '--short=8', 'HEAD').trim(),
    text: () => readFileSync(join(folder, TABLE), 'utf8'),
    rowOf: (name: string) => readTable(folder).get(pathOf(name)),
    run(args: readonly string[] = [], environment: NodeJS.ProcessEnv = {}): number | null {
      const command = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--no-cache', ...args];
      return spawnSync(process.execPath, command, { cwd: folder, env: { ...process.env, ...environment } }).status;
    },
  };
}

it('a run records each campaign, and only a file that ran and passed gets a new last pass', () => {
  const { folder, commit, run, rowOf, text } = projectWith({
    passes: `${PASSES} it.skip('needs a server', () => {});`,
    fails: `${PASSES} it('fails', () => expect(1).toBe(2));`,
    unloadable: "throw new Error('at the top');",
    leaks: "it('leaks', async () => { Promise.reject(new Error('unhandled')); await new Promise((resolve) => setTimeout(resolve)); });",
    skipped: "it('skips', ({ skip }) => skip('no server'));",
    killed: `${PASSES} it('kills its worker', () => process.kill(process.pid, 'SIGKILL'));`,
  });
  writeFileSync(join(folder, 'test/short.test.ts'), PASSES);
  expect(run()).toBe(1);
  const date = rowOf('passes')?.date;
  expect(Date.parse(`${date}Z`)).toBeGreaterThan(Date.parse(`${EARLIER.date}Z`));
  expect(rowOf('passes')).toEqual({ result: 'passed', commit, date, seconds: expect.any(Number), lastPass: date });
  const { lastPass } = EARLIER;
  for (const name of ['fails', 'unloadable', 'leaks']) expect(rowOf(name), name).toMatchObject({ result: 'failed', commit, lastPass });
  expect(rowOf('skipped')).toMatchObject({ result: 'skipped', lastPass });
  expect(rowOf('killed')).toMatchObject({ result: expect.stringMatching(/^(failed|interrupted)$/), lastPass });
  expect(text()).not.toContain('short');
});

it('a run keeps the rows of other files, drops those of deleted files, lists new files, and marks a changed tree', () => {
  const { folder, commit, run, rowOf, text } = projectWith({ chosen: PASSES, other: PASSES, deleted: PASSES });
  rmSync(join(folder, pathOf('deleted')));
  writeFileSync(join(folder, pathOf('added')), PASSES);
  expect(run(['chosen'])).toBe(0);
  expect([rowOf('chosen')?.commit, rowOf('other')]).toEqual([`${commit}+`, EARLIER]);
  expect(text()).toContain('| test/added.campaign.ts | never run |');
  expect(text()).not.toContain('deleted');
});

it.each([[['-t', 'passes']], [['test/two.campaign.ts:1']]])('a run of selected tests records nothing: %j', (args) => {
  const { run, rowOf } = projectWith({ two: `${PASSES}\nit('fails', () => expect(1).toBe(2));` });
  expect([run(args), rowOf('two')]).toEqual([0, EARLIER]);
});

it('a file is interrupted if Vitest is killed while it runs', () => {
  const { run, rowOf } = projectWith({
    killer: `import { readFileSync } from 'node:fs';
      ${PASSES}
      it('kills Vitest', async () => {
        await expect.poll(() => readFileSync('${TABLE}', 'utf8'), { timeout: 60_000 }).toContain('interrupted');
        for (const pid of [process.ppid, process.pid]) process.kill(pid, 'SIGKILL');
      });`,
  });
  expect([run(), rowOf('killer')]).toMatchObject([null, { result: 'interrupted', seconds: null, lastPass: EARLIER.lastPass }]);
});

it('a file that is cancelled cleans up, is interrupted, and keeps its longer duration', () => {
  const { folder, run, rowOf } = projectWith({
    endless: `import { writeFileSync } from 'node:fs';
      afterAll(() => writeFileSync('cleaned', ''));
      ${PASSES}
      it('never ends', () => new Promise(() => writeFileSync('waiting', '')));`,
  });
  // Vitest's timers of one day fire when the test waits, however slow the machine is.
  const preload = `import { existsSync } from 'node:fs';
    const { setTimeout } = globalThis;
    globalThis.setTimeout = (fire, ms, ...rest) => {
      if (ms !== 86400000) return setTimeout(fire, ms, ...rest);
      const timer = setInterval(() => existsSync('waiting') && (clearInterval(timer), fire()), 20);
      return timer;
    };`;
  writeFileSync(join(folder, 'clock.mjs'), preload);
  expect(run([], { LIGHTCONE_CANCEL_AFTER_MS: '86400000', NODE_OPTIONS: '--import ./clock.mjs' })).not.toBe(0);
  expect(rowOf('endless')).toMatchObject({ result: 'interrupted', seconds: EARLIER.seconds, lastPass: EARLIER.lastPass });
  expect(existsSync(join(folder, 'cleaned'))).toBe(true);
});

it('a row that cannot be read is refused', () => {
  const { folder, text } = projectWith({ one: PASSES });
  writeFileSync(join(folder, TABLE), text().replace('| passed |', '| fine |'));
  expect(() => readTable(folder)).toThrow(/^test\/long-tests.md has a row that cannot be read, .*\| fine \|/);
});

it('the command answers a bad duration with one sentence', () => {
  const args = ['tools/run.js', 'tools/test.ts', 'all', '--oldest', 'soon'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' });
  expect([status, stdout, stderr]).toEqual([2, '', 'LC_USAGE: --oldest takes a time such as 20s, 500ms or 5m, not "soon"\n']);
});
