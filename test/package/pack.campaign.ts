/** What `npx lightcone init` writes, run in a project that has installed the package. */
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { root } from '../../tools/modules.ts';
import { command, type Ended, installedPackage, systemNode } from '../support/installed-package.ts';

const { folder, home, installed } = installedPackage();

beforeAll(() => {
  const { code, out } = command('npx', ['--no', 'lightcone', 'init'], home);
  expect([code, out]).toEqual([0, expect.stringContaining('wrote lightcone/my-system.test.ts')]);
});

describe('the project that `npx lightcone init` writes', () => {
  it('runs at once, with the command that is named', () => {
    const { code, out } = command('npx', ['--no', 'lightcone', 'check', './lightcone/my-system.ts', '--time', '3s'], home);
    expect([code, out]).toEqual([0, expect.stringContaining('PASS: my-service kept what it promises')]);
  });

  it("ends on time and without a warning on the system's own Node.js, although garbage is collected during the run", () => {
    writeFileSync(join(home, 'collecting.mjs'), "setInterval(gc, 300).unref();\nexport { default } from './lightcone/my-system.ts';");
    const words = ['--expose-gc', join(installed, 'bin', 'lightcone.js'), 'check', './collecting.mjs', '--time', '2s'];
    const { code, out, err } = command('timeout', ['60', systemNode, ...words, '--clients', '16', '--rate', '50'], home);
    expect(err).not.toContain('Warning');
    expect([code, out]).toEqual([0, expect.stringContaining('PASS: my-service kept what it promises')]);
  });

  it('compiles as `tsc --init` sets a project up', () => {
    const types = join(home, 'node_modules', '@types');
    mkdirSync(types);
    for (const [from, to] of [
      ['@types/node', join(types, 'node')],
      ['vitest', join(home, 'node_modules', 'vitest')],
    ] as const)
      symlinkSync(join(root, 'node_modules', from), to);
    const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
    expect(command('node', [tsc, '--init'], home).code).toBe(0);
    const { code, out } = command('node', [tsc, '--noEmit'], home);
    for (const name of ['tsconfig.json', 'node_modules/@types', 'node_modules/vitest']) rmSync(join(home, name), { recursive: true });
    expect([code, out]).toEqual([0, '']);
  });

  it('passes the tests that are written with it', () => {
    // A user's project has its own Vitest; the tests have ours.
    symlinkSync(join(root, 'node_modules', 'vitest'), join(home, 'node_modules', 'vitest'));
    const { code, out } = command('node', ['node_modules/vitest/vitest.mjs', 'run'], home);
    rmSync(join(home, 'node_modules', 'vitest'));
    expect([code, out]).toEqual([0, expect.stringMatching(/Tests .*2 passed/)]);
  });
});

const workflow = (): { jobs: { check: { steps: { run?: string; uses?: string; with?: { path?: string } }[] } } } =>
  parse(readFileSync(join(home, '.github', 'workflows', 'lightcone.yml'), 'utf8'));
/** A command line of a workflow, as GitHub's shell would run it. */
const shell = (line: string, more: object = {}): Ended => command('bash', ['-e', '-c', line], home, more);

it('has a nightly workflow whose commands run: the campaign is summed up, what fails annotated and kept where it is uploaded from', () => {
  const { steps } = workflow().jobs.check;
  const [install, campaign, ...more] = steps.flatMap(({ run }) => run ?? []);
  expect([install, more]).toEqual(['npm ci', []]);
  expect(shell(install as string, { npm_config_offline: 'true', npm_config_audit: 'false' }).code).toBe(0);
  const summary = join(folder, 'summary.md');
  const environment = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: summary };
  const nightly = (campaign as string).replace(/\$\{\{ github\.run_number \}\}/, '7');
  const quick = nightly.replace('--time 15s --runs 20', '--time 1s --runs 2');
  expect(quick).not.toBe(nightly);
  const passed = shell(quick, environment);
  // In one second a fault may bite nobody; then nothing was tested, and nothing found.
  const verdict = passed.code === 0 ? 'PASS: lightcone/my-system.ts kept its promise in 2 runs.' : 'UNKNOWN: ';
  expect([[0, 3], passed.out]).toEqual([expect.arrayContaining([passed.code]), expect.stringContaining(verdict)]);
  expect(passed.out).toContain('2 of 2 runs of lightcone/my-system.ts, seeds from 700, random faults');

  const kept = steps.find(({ uses }) => uses?.startsWith('actions/upload-artifact'))?.with?.path as string;
  rmSync(join(home, kept), { recursive: true });
  // A stale read needs the right timing, but a value that nobody has written fails at the first read.
  const system = join(home, 'lightcone', 'my-system.ts');
  const broken = readFileSync(system, 'utf8').replace('value: (await answer.json()) as number | null', 'value: -1');
  expect(broken).toContain('value: -1');
  writeFileSync(system, broken);
  const failed = shell(`${quick} --scenario local-reads --shrink no`.replace('--time 1s', '--time 2s'), environment);
  expect([failed.code, failed.err]).toEqual([
    1,
    expect.stringMatching(/^::error title=lightcone\/my-system.ts%2C seed 70[01]::linearizability: /m),
  ]);
  expect(readdirSync(join(home, kept, 'run-0001')).sort()).toEqual(expect.arrayContaining(['report.json', 'scenario.yaml', 'trace.jsonl']));
  const told = readFileSync(summary, 'utf8');
  expect(told).toContain(`### ${verdict}`);
  expect(told).toMatch(/\| 1 \| 700 \| violation \| linearizability: /);
});
