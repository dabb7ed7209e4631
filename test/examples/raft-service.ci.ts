import { expect, it } from 'vitest';
import { violationAt } from './raft-service.ts';

it('a Raft on fetch and files keeps its promise under power cuts, slow disks and partitions', async () => {
  for (const seed of [4, 14]) expect([seed, await violationAt(seed)]).toEqual([seed, null]);
});

it('without fsync, or with reads from the memory of a leader, it does not', async () => {
  expect(await violationAt(4, { FSYNC: 'off' })).toMatch(/^linearizability: /);
  expect(await violationAt(14, { READS: 'memory' })).toMatch(/^linearizability: /);
});
