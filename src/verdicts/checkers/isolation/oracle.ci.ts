/** Isolation against its definitions, a seeded part; isolation.soak.ts runs the whole. */
import { expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { assertMixed } from '../testing-comparison.ts';
import { compareIsolation } from './testing-isolation.ts';

const COUNT = byLevel({ test: 200, all: 2000 });

for (const model of ['list-append', 'rw-register'] as const) {
  test(`every level agrees with its definition: ${model}`, () => {
    const counts = compareIsolation(model, 1, COUNT);
    assertMixed(counts, COUNT);
    expect(counts.counterexamples).toBe(counts.violations);
  });
}
