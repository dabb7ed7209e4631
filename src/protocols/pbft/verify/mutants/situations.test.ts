/** Situations made for mutants that chance hardly shows: PBFT gets through, and its mutant does not. */
import { expect, test } from 'vitest';
import type { PlannedOperation } from '../../../../simulator/index.ts';
import { simulate } from '../../../../simulator/index.ts';
import { toyPlan } from '../../../../simulator/testing.ts';
import { pbftSubject } from '../pbft.ts';
import type { PbftMutant } from './mutant.ts';
import { pbftMutantNamed } from './pbft-mutants.ts';

const writes: readonly PlannedOperation[] = Array.from({ length: 40 }, (_, i) => ({
  atUs: 500_000 + i * 50_000,
  client: 0,
  f: 'write',
  key: 0,
  value: 1_000_001 + i,
  expected: null,
}));

const newKeys: readonly PlannedOperation[] = [1, 2, 3].map((node) => ({
  atUs: 3_000_000 + node * 300_000,
  client: 1,
  f: 'admin',
  key: 0,
  value: 0,
  expected: null,
  op: { type: 'new-key', node, number: 1, key: 'key 1' },
}));

/**
 * n4 sleeps while the others go on beyond its window and change their keys. It learns the keys before it has the state, and the
 * old ones count no more when the state comes. Then one of the others is gone, and nothing is decided without n4.
 */
const asleepWhileKeysChange = toyPlan({
  seed: 3,
  nodes: 4,
  clients: 2,
  durationMs: 8000,
  settings: { checkpointEvery: 4, windowCheckpoints: 2, keyGraceMs: 20 },
  workload: { ...toyPlan().workload, planned: [...writes, ...newKeys] },
  faults: [{ fault: 'pause', node: 'n4', atMs: 100, forMs: 7500 }],
  liveness: { commits: 5, boundMs: 6000, freeze: 'kill' },
});

const situations = [['old-vouching-stands', asleepWhileKeysChange, 'liveness']] as const;

test.each(situations)('%s is found', (id, plan, invariant) => {
  const { violation, stalled } = simulate(pbftSubject(), plan);
  expect([violation, stalled]).toEqual([null, null]);
  expect(simulate(pbftSubject(pbftMutantNamed(id) as PbftMutant), plan).violation?.invariant).toBe(invariant);
});
