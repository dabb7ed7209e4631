import { expect, it } from 'vitest';
import { joinResults } from './join-results.ts';
import type { RealResult } from './results.ts';

function resultWith(name: string): RealResult {
  const done = { done: 1, total: 1 };
  const internal = { causeId: 'cause 0' };
  return {
    findings: [{ name, ...internal, kind: 'race', summary: '', details: [], repeats: { seen: 1, tried: 1 }, timeline: [] }],
    coverage: { operations: done, pairs: done, skippedPairs: 0, triples: done, retries: done, experiments: 1 },
    left: [],
    gaps: [],
    notTested: [],
    notes: [],
    servers: [],
  };
}

it('the first findings of two searches stay two causes', () => {
  const { findings } = joinResults(resultWith('race:a+a'), resultWith('race:b+b'));
  expect(new Set(findings.map((finding) => Reflect.get(finding, 'causeId'))).size).toBe(2);
});
