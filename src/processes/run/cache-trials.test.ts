import { expect, it } from 'vitest';
import type { Experiment, Outcome } from '../../experiments/index.ts';
import { CacheTrials } from './cache-trials.ts';

const newExperiment = () => ({ schedule: { kind: 'serial' }, calls: [{ operation: 'buy' }] }) as unknown as Experiment;

function createTrials() {
  const caches = new Map<string, string | null>();
  const [trials, first] = [new CacheTrials(caches, ['/cache/shop']), newExperiment()];
  /** `files` has the version of each changed file. Returns whether the experiment is repeated. */
  const run = (files: Record<string, string>, statements = ['SELECT', 'UPDATE'], experiment = first): boolean => {
    const lists = { prefixAnswers: [], answers: [], probeAnswers: [], prefixChanges: [], changes: [], outsideCalls: [], crashes: [] };
    const outcome = { ...lists, steps: statements.map((signature) => ({ signature })) } as unknown as Outcome;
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
