import { expect, test } from 'vitest';
import { byLevel } from '../../test/support/level.ts';
import { raftSubject } from '../protocols/raft/verify/index.ts';
import { campaign } from '../simulation/index.ts';

const seeds = byLevel({ test: 40, all: 250 });

test(`Raft keeps its promises in ${seeds} seeds, which reach its goals`, () => {
  const result = campaign({ subject: raftSubject(), seeds });
  expect(result.failures.map(({ seed, result: { violation } }) => `seed ${seed}: ${violation?.message}`)).toEqual([]);
  const unreached = [...result.coverage].filter(([, runs]) => runs === 0);
  expect(unreached.length).toBeLessThan(result.coverage.size / 4);
  if (byLevel({ test: false, all: true })) expect(unreached).toEqual([]);
  const stalled = [...result.stalled.values()].reduce((sum, runs) => sum + runs, 0);
  expect(stalled).toBeLessThan(result.runs / 10);
});
