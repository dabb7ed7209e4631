/** The checkers of this folder against their definitions, on the first seeds; invariants.campaign.ts runs the whole. */
import { expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import type { Checker } from '../checker.ts';
import { assertMixed } from '../testing-comparison.ts';
import { compareInvariant, invariantCases } from './testing-invariants.ts';

const DECIDED = byLevel({ test: 750, all: 10_000 });

for (const name of Object.keys(invariantCases)) {
  test(`${name} agrees with its definition`, () => {
    const counts = compareInvariant(name, 1, 2 * DECIDED);
    assertMixed(counts, DECIDED);
    expect(counts.counterexamples).toBe(counts.violations);
  });

  test(`the definition catches a ${name} that passes everything`, () => {
    const blind = (invariantCases[name] as { readonly checker: Checker }).checker;
    const passes = { ...blind, check: () => ({ verdict: 'pass' as const, anomalies: [], counterexample: null, stats: {} }) };
    expect(() => compareInvariant(name, 1, 3000, passes)).toThrow(/seed \d+/);
  });
}
