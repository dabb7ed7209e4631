/** SARIF, annotations, the job summary and the regression test, from findings that are given as data. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeEach, describe, expect, it } from 'vitest';
import { createRepository, validRunOf, workIn } from '../../../../test/support/repository.ts';
import type { DescribedFinding, Remedy } from '../../../services/race-search/index.ts';
import { parseArguments } from '../../shell/arguments.ts';
import { deliverReport } from '../../shell/supervision/handover.ts';
import { simulateVerb } from '../../simulate/simulate.ts';
import { recordingIo } from '../../testing.ts';
import type { LocatedStep } from '../report.ts';
import { checkOutputFiles, withPullRequestOutputs } from './outputs.ts';
import type { EndedSearch } from './search-report.ts';
import { testFormatOf } from './test-format.ts';

const SOURCE = 'src/[id], pay.js';
const remedy = (status: Remedy['status'], advice: string): Remedy => ({ kind: 'lock', status, advice, code: [], result: 'Tried.' });
const PLAIN: DescribedFinding = { name: 'race:pay+pay:orders', kind: 'race', summary: 'two rows', details: [] };
const RACE: DescribedFinding = {
  ...PLAIN,
  harm: 'order 1 is charged twice',
  cause: {
    kind: 'lost update',
    explanation: 'Both read first.',
    statements: [
      { operation: 'pay', role: 'first', text: 'SELECT hunter2', source: { file: SOURCE, line: 3, code: null } },
      { operation: 'pay', role: 'harmful', text: 'UPDATE', source: { file: SOURCE, line: 7, code: null } },
    ],
  },
  remedies: [remedy('fails', 'Add an index.'), remedy('works', 'Lock the row.')],
};

const argumentsOf = (...words: string[]) => parseArguments(simulateVerb, ['./program.mjs', ...words]);

beforeEach(() => workIn(join(createRepository({ [`api/${SOURCE}`]: '', 'api/program.mjs': '' }), 'api')));

function deliver(findings: readonly DescribedFinding[], more: Partial<EndedSearch['judged']> = {}, steps: readonly LocatedStep[] = []) {
  const io = recordingIo({ GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: 'summary.md' });
  const result = { verdict: findings.length > 0 ? 'violation' : 'pass', notTested: [] } as const;
  const words = ['check', resolve('program.mjs')];
  const search: EndedSearch = {
    verb: 'check',
    file: './program.mjs',
    judged: { findings, unconfirmed: [], accepted: [], acceptedNotSeen: [], left: [], result, ...more },
    findings: findings.map((finding) => ({
      finding,
      steps,
      fixCheck: { words, options: { only: finding.name, database: ['postgres://me@db'] } },
    })),
    redact: (text) => text.replaceAll('hunter2', '[redacted]'),
  };
  const args = argumentsOf('--sarif', 'a.sarif', '--write-test', 'src/a.sh');
  const report = withPullRequestOutputs({ output: [], files: [], exit: 0 }, search, args, io);
  expect(existsSync('a.sarif')).toBe(false);
  deliverReport({ ...report, files: [] }, io);
  const [sarif = '', test] = ['a.sarif', 'src/a.sh'].map((name) => report.files.find(({ path }) => path === name)?.content);
  return { sarif, run: validRunOf(sarif), test, err: io.errText(), summary: readFileSync('summary.md', 'utf8') };
}

const at = (uri: string, startLine: number) => ({ physicalLocation: { artifactLocation: { uri }, region: { startLine } } });
const URI = 'api/src/%5Bid%5D%2C%20pay.js';

describe('a finding', () => {
  it("is at its harmful statement, with a path from the repository's root", () => {
    const { run, err, summary } = deliver([RACE]);
    expect(run.results).toMatchObject([{ ruleId: RACE.name, level: 'error', locations: [at(URI, 7)], relatedLocations: [at(URI, 3)] }]);
    expect(err).toContain(`,file=api/src/[id]%2C pay.js,line=7::${RACE.name}: order 1 is charged twice%0A`);
    expect(summary).toContain(`api/${SOURCE}:7`);
  });

  it('without a cause is at its first step in the repository, or else at the definition', () => {
    const steps = ['OrdersController#pay', `${process.execPath}:1`, 'gone.js:2', `pay (${SOURCE}:9)`].map((source) => ({
      source,
      text: 'GET',
    }));
    expect(deliver([PLAIN], {}, steps).run.results[0].locations).toMatchObject([at(URI, 9)]);
    expect(deliver([PLAIN]).run.results[0].locations).toMatchObject([at('api/program.mjs', 1)]);
  });

  it('keeps its fingerprint when its lines and texts change', () => {
    const [first, moved, other] = [RACE, PLAIN, { ...RACE, name: 'race:a+a' }].map(
      (each) => deliver([each]).run.results[0].partialFingerprints,
    );
    expect(moved).toEqual(first);
    expect(other).not.toEqual(first);
  });

  it('shows neither secrets nor a remedy that has failed', () => {
    const { sarif, err, summary } = deliver([
      RACE,
      { ...PLAIN, name: 'race:a+a', summary: 'hunter2', remedies: [remedy('fails', 'Add an index.')] },
    ]);
    for (const text of [sarif, err, summary]) {
      expect(text).toContain('Remedy (tried, works): Lock the row.');
      expect(text).not.toMatch(/hunter2|Add an index/);
    }
  });

  it("keeps a service's text from becoming a command, markup or a link", () => {
    const { run, err, summary } = deliver([{ ...PLAIN, summary: '`<b> [a](1) %0A\n::warning::x', details: ['```', '# forged'] }]);
    expect(err.match(/^::.*/gm)).toEqual([expect.stringContaining('%250A ::warning::x')]);
    expect(summary).toContain('### 1. `` `<b> [a](1) %0A ::warning::x ``\n');
    expect(summary).toMatch(/^````text\n.*\n```\n# forged\n\n.*\n````$/m);
    expect(run.results[0].message.text).toContain('\\[a\\](1)');
  });
});

it('a pass opens no alert for an accepted finding, and a note for an item to review', () => {
  const accepted = [{ name: RACE.name, reason: 'known' }];
  const { run, err, test } = deliver([], {
    accepted,
    review: [{ name: 'race:a+a:log', summary: 'a row', excuse: 'log', reason: 'a log' }],
  });
  expect(run).toMatchObject({ results: [{ level: 'note' }], properties: { accepted }, invocations: [{ executionSuccessful: true }] });
  expect([err, test]).toEqual(['No finding: src/a.sh was not written.\n', undefined]);
});

it('a search that has no verdict, or was cut off, is marked as incomplete', () => {
  const { run, err, summary } = deliver([], { result: { verdict: 'unknown', reason: 'time ran out', notTested: [] } });
  expect(run.invocations).toMatchObject([{ executionSuccessful: false }]);
  expect(err).toMatch(/^::warning .*time ran out/);
  expect(summary).toMatch(/^## UNKNOWN.*time ran out/s);
  expect(deliver([RACE], { left: ['3 pairs'] }).run.invocations).toMatchObject([{ executionSuccessful: false }]);
});

it("the summary stays within GitHub's limit, also together with what the step has written before", () => {
  const long = '語'.repeat(10_000);
  const findings = Array.from({ length: 60 }, (_, i) => ({ ...PLAIN, name: `race:${i}`, summary: long, details: [long] }));
  const { summary } = deliver(findings);
  expect(summary).toContain('30 more in the log');
  expect(deliver(findings)).toMatchObject({ summary, err: expect.stringContaining('limit of 1 MiB') });
});

it('a regression test has no absolute path and no address of a server', () => {
  expect(deliver([RACE]).test).toContain(`lightcone check ./program.mjs --only ${RACE.name} "$@"`);
});

it.each([
  ['a.test.ts', { devDependencies: { vitest: '1' } }, 'vitest', 'esm'],
  ['a.test.js', { devDependencies: { vitest: '1', jest: '1' }, scripts: { test: 'jest' } }, 'jest', 'commonjs'],
  ['a.spec.ts', { devDependencies: { jest: '1' } }, 'jest', 'compiled'],
  ['a.js', { type: 'module', devDependencies: { mocha: '1' } }, 'mocha', 'esm'],
  ['a.ts', { devDependencies: { tsx: '1' } }, 'node', 'commonjs'],
  ['a.cjs', { type: 'module' }, 'node', 'commonjs'],
])('%s in the package %j is for %s, as %s', (name, manifest, runner, modules) => {
  writeFileSync('../package.json', JSON.stringify(manifest));
  expect(testFormatOf(`src/${name}`)).toEqual({ runner, modules });
});

it.each([
  [['--write-test', 'program.mjs'], 'is there already'],
  [['--write-test', 'test_races.py'], 'or with .sh for a script'],
  [['--sarif', 'absent/a.sarif'], 'no such file or folder'],
  [['--sarif', 'reports/'], 'needs the name of a file'],
  [['--sarif', 'a', '--junit', './a'], 'give each its own file'],
])('%j is refused before the search', (words, reason) => {
  expect(() => checkOutputFiles(argumentsOf(...words))).toThrow(reason);
});
