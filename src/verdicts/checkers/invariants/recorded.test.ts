/** Checkers of recordings against their definitions, a seeded part; recorded.campaign.ts runs the whole. */
import { expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { compareRecorded, recordedCases } from './testing-recorded.ts';

const COUNT = byLevel({ test: 800, all: 5000 });

for (const [name, { checker }] of Object.entries(recordedCases)) {
  test(`${name} agrees with its definition, which catches one that passes everything`, () => {
    const counts = compareRecorded(name, 1, COUNT);
    expect(counts.violations).toBeGreaterThan(0.03 * COUNT);
    expect(counts.counterexamples).toBe(counts.violations);
    const passes = { ...checker, check: () => ({ verdict: 'pass' as const, anomalies: [], counterexample: null, stats: {} }) };
    expect(() => compareRecorded(name, 1, 1000, passes)).toThrow(/seed \d+/);
  });
}
