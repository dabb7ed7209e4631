import { expect, test } from 'vitest';
import type { Property, TestResult } from '../../clusters/suites/index.ts';
import { summaryInWords } from './validate-words.ts';

const names = ['split_brain_prevention', 'eventual_consistency_bounds', 'linearizability_violations'];

/** The summary of three tests, of which one fails with these findings. */
function summary(failing: string, violated: readonly Property[]): string {
  const outcome = (test: string) => (test === failing ? ({ verdict: 'FAIL', violated } as const) : ({ verdict: 'PASS' } as const));
  const results = names.map((test): TestResult => ({ framework: 'B', test, fields: {}, ...outcome(test) }));
  return summaryInWords('db', results);
}

test('a stale read in a split-brain test is named, and the passed linearizability test does not deny it', () => {
  expect(summary('split_brain_prevention', ['consistency'])).toBe(
    'FAIL: db gave a client a stale or wrong value; brought all replicas up to date; not tested: nodes that lie.',
  );
});

test('a convergence test that fails on a stale read does not blame the replication time', () => {
  expect(summary('eventual_consistency_bounds', ['consistency'])).toBe(
    'FAIL: db gave a client a stale or wrong value; had no split brain in network partitions; not tested: nodes that lie.',
  );
});

test('lost writes deny the claims about replicas and about answers', () => {
  expect(summary('split_brain_prevention', ['split-brain', 'durability'])).toBe(
    'FAIL: db had a split brain and lost acknowledged writes; not tested: nodes that lie.',
  );
});
