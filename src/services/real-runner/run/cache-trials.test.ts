import { expect, it } from 'vitest';
import type { Experiment, Outcome } from '../../experiments/index.ts';
import { CacheTrials } from './cache-trials.ts';

const newExperiment = () => ({ schedule: { kind: 'serial' }, calls: [{ operation: 'buy' }] }) as unknown as Experiment;

function createTrials() {
  const caches = new Map<string, string | null>();
  const [trials, first] = [new CacheTrials(caches, ['/cache/shop']), newExperiment()];
  /** `files` has the version of each changed file. Returns whether the experiment is repeated. */
  const run = (files: Record<string, string>, statements = ['SELECT', 'UPDATE'], experiment = first, row = {}): boolean => {
    const lists = { prefixAnswers: [], answers: [], probeAnswers: [], prefixChanges: [], changes: [], outsideCalls: [], crashes: [] };
    const outcome = { ...lists, changes: [{ after: row }], steps: statements.map((signature) => ({ signature })) } as unknown as Outcome;
    const changes = Object.entries(files).map(([name, version]) => ({
      path: `/cache/shop/${name}`,
      kind: 'file' as const,
      isNew: true,
      version,
    }));
    return trials.observe(experiment, outcome, changes);
  };
  return { run, kept: () => [...caches.keys()].map((path) => path.replace('/cache/shop/', '')) };
}

it('a cache stays if the service acts the same with it, and an upload never stays', () => {
  const { run, kept } = createTrials();
  const files = { 'cache/page': 'a', 'uploads/1': 'b' };
  expect([run(files), run(files), kept()]).toEqual([true, false, ['cache/page']]);
});

it('a cache that saves a statement is put back, and its experiment is repeated without it', () => {
  const { run, kept } = createTrials();
  expect([run({ 'cache/row': 'a' }), run({ 'cache/row': 'a' }, ['UPDATE']), run({ 'cache/row': 'b' }), kept()]).toEqual([
    true,
    true,
    false,
    [],
  ]);
});

it('a kept file that the service writes again is put back from then on', () => {
  const { run, kept } = createTrials();
  const runLater = (version: string) => run({ 'cache/row': version }, [], newExperiment());
  expect([run({ 'cache/row': 'a' }), run({ 'cache/row': 'a' }), runLater('b'), runLater('c'), kept()]).toEqual([
    true,
    false,
    true,
    false,
    [],
  ]);
});

it('files with a new name in each run are put back', () => {
  const { run, kept } = createTrials();
  expect([run({ 'cache/x1': 'a' }), run({ 'cache/x1': 'a', 'cache/x2': 'b' }), kept()]).toEqual([true, true, []]);
});

it('a cache that changes a written value is put back, but times and tokens may differ', () => {
  const keptAfter = (...rows: object[]) => {
    const { run, kept } = createTrials();
    for (const row of rows) run({ 'cache/seen': 'a' }, undefined, undefined, row);
    return kept();
  };
  expect(keptAfter({ used: 5 }, { used: 0 })).toEqual([]);
  const first = { at: '2027-01-01T10:00:00.1Z', ms: 1798797600100, token: 'a3f9c2d7e1b84f60' };
  expect(keptAfter(first, { at: '2027-01-01T10:00:01.25Z', ms: 1798797601250, token: '9b1e77c0d2aa4c13' })).toEqual(['cache/seen']);
});

it("an upload's own name does not make it a cache", () => {
  expect(createTrials().run({ 'media/solution.py': 'a', 'media/cachet.pdf': 'b' })).toBe(false);
});
