import { expect, it } from 'vitest';
import { type Setting, violationAt } from './raft-service.ts';

/** The first of so many seeds that shows a violation, with what it violates; or null. */
async function firstViolation(seeds: number, setting?: Setting): Promise<string | null> {
  for (let seed = 1; seed <= seeds; seed++) {
    const violation = await violationAt(seed, setting);
    if (violation !== null) return `seed ${seed}: ${violation}`;
  }
  return null;
}

it('200 seeds find nothing wrong with a Raft on fetch and files', async () => {
  expect(await firstViolation(200)).toBeNull();
});

it.each<Setting>([{ FSYNC: 'off' }, { READS: 'memory' }])('50 seeds find out what is wrong with %j', async (setting) => {
  expect(await firstViolation(50, setting)).toMatch(/^seed \d+: linearizability: /);
});
