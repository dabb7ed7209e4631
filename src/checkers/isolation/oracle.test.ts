/** Isolation against its definitions, a seeded part; isolation.soak.ts runs the whole. */
import { expect, test } from 'vitest';
import { assertMixed, describeCounts } from '../testing-comparison.ts';
import { compareIsolation } from './testing-isolation.ts';

const COUNT = 2000;

for (const model of ['list-append', 'rw-register'] as const) {
  test(`every level agrees with its definition: ${model}`, () => {
    const counts = compareIsolation(model, 1, COUNT);
    console.log(describeCounts(`isolation, ${model}`, counts));
    assertMixed(counts, COUNT);
    expect(counts.counterexamples).toBe(counts.violations);
  });
}
