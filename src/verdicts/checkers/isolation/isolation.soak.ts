/** The full comparison of isolation with its definitions: 100,000 small histories, half of each model, all at every level. */
import { expect, test } from 'vitest';
import { assertMixed, describeCounts } from '../testing-comparison.ts';
import { compareIsolation } from './testing-isolation.ts';

const COUNT = 50_000;

for (const model of ['list-append', 'rw-register'] as const) {
  test(`every level of ${COUNT} histories agrees with its definition: ${model}`, () => {
    const counts = compareIsolation(model, 1_000_000, COUNT);
    console.log(describeCounts(`isolation, ${model}`, counts));
    assertMixed(counts, COUNT);
    expect(counts.counterexamples).toBe(counts.violations);
  });
}
