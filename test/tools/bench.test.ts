import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { linkFormerFolders } from '../../bench/against/former-folders.ts';
import { compareTimings, withoutGains } from '../../bench/against/ratios.ts';
import { resolveCommit } from '../../bench/against/reference.ts';
import { alternate, type Runner, withRunner } from '../../bench/against/sides.ts';
import { benchmarkNames, readRequest } from '../../bench/command/request.ts';
import { type Figure, NO_SLOWER, type Timing, type UnitWithBar } from '../../bench/measure.ts';
import { benchPage } from '../../tools/bench-page.ts';
import { newestRecords, recordFile, rowOfFigure, rowOfTiming, table } from '../../tools/bench-record.ts';

const figure = (value: number | null, bar: string): Figure => ({ metric: 'states', value, unit: 'states', bar });
const timing = (value: number, fields: Partial<Timing> = {}): Timing => ({ metric: 'start', value, unit: 's', bar: NO_SLOWER, ...fields });

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-bench-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

describe('benchmark records', () => {
  it('each benchmark has a record, in the file of its name', () => {
    const names = newestRecords().map(({ name }) => name);
    expect(names.toSorted()).toEqual(benchmarkNames());
    expect(readdirSync(dirname(recordFile('any'))).sort()).toEqual(names.map((name) => basename(recordFile(name))));
  });

  it('a bar is met, missed, not measured or absent', () => {
    const figures = [
      figure(288, '= 288'),
      figure(287, '= 288'),
      figure(3, '>= 2.5'),
      figure(1_999_999, '>= 2_000_000'),
      figure(26, '<= 25'),
      figure(null, '<= 25'),
      { metric: 'start', value: 1, unit: 's' },
    ];
    expect(figures.map((each) => rowOfFigure(each).verdict)).toEqual(['met', 'MISSED', 'met', 'MISSED', 'MISSED', 'not measured', '']);
  });

  it('a malformed bar is refused, not met', () => {
    expect(() => rowOfFigure(figure(1, 'fast'))).toThrow('a bar is >=, <= or = and a number, not "fast"');
  });

  it.each(['s', 'ms', 'CPU s', 'entries/CPU-s', '%', 'fortnights'] as const)('an absolute bar in "%s" is refused', (unit) => {
    const absolute = { metric: 'start', value: 1, unit, bar: '<= 2' };
    // The type refuses each of these units before any run.
    expectTypeOf<Extract<typeof unit, UnitWithBar>>().toBeNever();
    expect(() => rowOfFigure(absolute as unknown as Figure)).toThrow(`"start" has a bar in "${unit}": make a time a ratio or a Timing`);
  });

  it('no record has an absolute bar of time, and no timing may be slower than noise explains', () => {
    for (const { figures, comparison } of newestRecords()) {
      expect(() => figures.map(rowOfFigure)).not.toThrow();
      for (const { bar = NO_SLOWER } of comparison?.timings ?? []) expect(Number(/^<= (.*)/.exec(bar)?.[1])).toBeLessThanOrEqual(1.15);
    }
  });

  it('the table and the page say which bars were missed or not measured, and the page begins with the headline', () => {
    expect(table([rowOfFigure(figure(1_234_567, '>= 2000000'))])).toEqual(['states  1,234,567 states  >= 2,000,000  MISSED']);
    const machine = { cpu: 'a CPU', cores: 2, memoryGiB: 8, platform: 'linux-x64', node: 'v24.0.0' };
    const origin = { date: '2026-01-02T03:04:05Z', commit: 'abc', machine };
    const figures: Figure[] = [figure(5, '>= 4'), figure(3, '>= 4'), { metric: 'a found bug', value: 7, unit: 'CPU s' }];
    const timings = [{ ...timing(3), reference: 2, ratio: 1.5 }, timing(1)];
    const page = benchPage(
      [{ name: 'explorer', ...origin, figures, comparison: { ...origin, commit: 'def', timings } }],
      [{ benchmark: 'explorer', title: 'a found bug', method: 'one run', result: (find) => find('a found bug').value }],
    );
    const [headlines, missed] = page.split('## Missed targets');
    expect(headlines).toContain('| a found bug | 7 CPU s | one run | `explorer` | 1 |\n\nMachine 1: a CPU, 2 cores, Node.js v24.0.0.');
    expect(missed?.match(/^\| `explorer`.*/gm)).toEqual([
      '| `explorer` | states | 3 states | >= 4 |',
      '| `explorer` | start | 1.500x (3 s against 2) | <= 1.15 |',
      '| `explorer` | start | not measured | <= 1.15 |',
    ]);
  });

  it('the records have every figure that a headline names', () => {
    expect(benchPage(newestRecords()).split('## Missed targets')[0]).not.toContain('not measured');
  });

  it('a difference below the resolution is not shown as a ratio of 1', () => {
    const compared = compareTimings([[timing(2.975, { resolution: 20 })]], [[timing(2.087)]]);
    expect(compared.map(rowOfTiming)).toMatchObject([{ ratio: 'within noise', verdict: 'met' }]);
  });
});

describe('a comparison with another commit', () => {
  const verdictOf = (ours: Timing, theirs: readonly Timing[] | null): string =>
    compareTimings([[ours]], theirs && [theirs])
      .map(rowOfTiming)
      .map(({ verdict, note }) => `${verdict} ${note}`.trim())
      .join();

  it('divides the best rounds of both sides, and inverts rates', () => {
    const rounds = (...values: number[]): Timing[][] =>
      values.map((value) => [timing(value), timing(value, { metric: 'rate', isRate: true })]);
    expect(compareTimings(rounds(3, 2), rounds(4, 9))).toMatchObject([
      { value: 2, reference: 4, ratio: 0.5, note: 'ratios of the rounds: 0.75, 0.22' },
      { value: 3, reference: 9, ratio: 3 },
    ]);
  });

  it('allows for noise only as far as the bar and the resolution say', () => {
    expect([11.4, 11.6].map((value) => verdictOf(timing(value), [timing(10)]))).toEqual(['met', 'MISSED']);
    expect([2.9, 3.1].map((value) => verdictOf(timing(value, { resolution: 2 }), [timing(1)]))).toEqual([
      'met a difference below 2 s is noise',
      'MISSED',
    ]);
    expect(verdictOf(timing(0.1, { resolution: 2, bar: '<= 0.5' }), [timing(1)])).toBe('MISSED a difference below 2 s is noise');
  });

  it('never meets a bar without the same work on the other side', () => {
    expect(verdictOf(timing(1), null)).toBe('not measured');
    for (const theirs of [[], [timing(9, { metric: 'renamed' })], [timing(9, { value: null })]])
      expect(verdictOf(timing(1), theirs)).toBe('not measured the other commit could not run this');
    expect(verdictOf(timing(1, { work: '5 states' }), [timing(9, { work: '45 states' })])).toBe(
      'not measured the two sides did different work',
    );
    expect(verdictOf(timing(-1), [timing(9)])).toBe('not measured a value that is not positive gives no ratio');
  });

  it('asks for no gain against a commit that is not the baseline', () => {
    expect(withoutGains([timing(1, { bar: '<= 0.5' }), { metric: 'warm', value: 1, unit: 's' }]).map(({ bar }) => bar)).toEqual([
      NO_SLOWER,
      undefined,
    ]);
  });

  function runnerOf(side: string, calls: string[], isBroken = false): Runner {
    const note = <T>(call: string, result: T): T | null => (calls.push(`${side} ${call}`) > 0 && isBroken ? null : result);
    return { run: () => note('run', []), prepare: () => note<[]>('prepare', []), timings: () => note('timings', [timing(1)]) };
  }

  it('prepares each side once, and changes the order in each round', () => {
    const calls: string[] = [];
    alternate({ name: 'any', prepare: async () => {} }, runnerOf('ours', calls), runnerOf('theirs', calls));
    expect(calls).toEqual(['ours prepare', 'theirs prepare', 'ours timings', 'theirs timings', 'theirs timings', 'ours timings']);
  });

  it('fails with our side, and is not measured if the other side fails', () => {
    expect(alternate({ name: 'any' }, runnerOf('ours', [], true), runnerOf('theirs', []))).toBeNull();
    expect(alternate({ name: 'any' }, runnerOf('ours', []), runnerOf('theirs', [], true))?.map(rowOfTiming)).toMatchObject([
      { value: '1 s', verdict: 'not measured' },
    ]);
  });

  it('runs the file in the tree of each side', () => {
    const tree = temporaryFolder();
    mkdirSync(join(tree, 'bench'));
    writeFileSync(join(tree, 'package.json'), '{ "type": "module" }');
    writeFileSync(
      join(tree, 'bench', 'raft.ts'),
      `export const timings = () => [${JSON.stringify(timing(7))}]; export const run = () => process.exit(1);`,
    );
    expect(withRunner({ name: 'raft' }, tree, (runner) => [runner.timings(), runner.run()])).toEqual([[timing(7)], null]);
  });
});

describe('the arguments of npm run bench', () => {
  it.each([
    ['raft rafts', 'there is no benchmark "rafts"; there are: backends, '],
    ['raft --against', '--against needs a value.'],
    ['--fast', 'there is no option --fast; there are: --against REF, --rounds N, --only-timings.'],
    ['--against HEAD --rounds=0', '--rounds takes a whole number from 1, not "0".'],
    ['--only-timings raft', '--only-timings needs --against REF.'],
  ])('"%s" is refused', (line, sentence) => {
    expect(() => readRequest(line.split(' '))).toThrow(sentence);
  });

  it('--against needs git, a repository and one of its commits', () => {
    const folder = temporaryFolder();
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.stubEnv('GIT_CEILING_DIRECTORIES', dirname(folder));
    expect(() => resolveCommit('HEAD', folder)).toThrow(`--against needs a git repository, and git sees none in ${folder}`);
    const git = (...args: string[]): string => spawnSync('git', args, { cwd: folder, encoding: 'utf8' }).stdout.trim();
    git('init');
    git('-c', 'user.name=a', '-c', 'user.email=a@example.com', '-c', 'commit.gpgsign=false', 'commit', '--allow-empty', '-m', 'first');
    expect(resolveCommit('HEAD', folder)).toBe(git('rev-parse', 'HEAD'));
    for (const ref of ['v9', '--all', 'HEAD^{tree}'])
      expect(() => resolveCommit(ref, folder)).toThrow(`--against "${ref}" is not a commit of this repository`);
    vi.stubEnv('PATH', folder);
    expect(() => resolveCommit('HEAD', folder)).toThrow('--against needs git, which is not on PATH');
  });
});

it('a release from before the top folders has its modules at the paths that benchmarks import', () => {
  const tree = mkdtempSync(join(tmpdir(), 'lightcone-former-'));
  onTestFinished(() => rmSync(tree, { recursive: true }));
  for (const path of ['core/a', 'monitor/b', 'simulation/node', 'store/client', 'cli/c'])
    mkdirSync(join(tree, 'src', path), { recursive: true });
  // Each run of a benchmark prepares the same tree again.
  linkFormerFolders(tree);
  linkFormerFolders(tree);
  const folders = ['base/core', 'production/watch', 'simulator', 'libraries/store', 'cli'];
  expect(folders.flatMap((folder) => readdirSync(join(tree, 'src', folder)))).toEqual(['a', 'b', 'node', 'client', 'c']);
});
