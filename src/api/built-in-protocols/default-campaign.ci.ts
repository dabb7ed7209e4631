import { expect, test } from 'vitest';
import { raftSubject } from '../../protocols/raft/verify/index.ts';
import { campaign } from '../../simulator/index.ts';

test('Raft keeps its promises in 250 seeds, and every goal is reached', () => {
  const result = campaign({ subject: raftSubject(), seeds: 250 });
  expect(result.failures.map(({ seed, result: { violation } }) => `seed ${seed}: ${violation?.message}`)).toEqual([]);
  expect([...result.coverage].filter(([, runs]) => runs === 0)).toEqual([]);
  const stalled = [...result.stalled.values()].reduce((sum, runs) => sum + runs, 0);
  expect(stalled).toBeLessThan(result.runs / 10);
});
