import { expect, test } from 'vitest';
import { raftWorld } from '../../protocols/raft/verify/index.ts';
import { exploreProtocol } from '../../simulator/index.ts';

test.each([3, 5])('long explorations of Raft with %i nodes find nothing', { timeout: 1_800_000 }, (count) => {
  for (let seed = 1; seed <= 2; seed++) {
    const options = { ...raftWorld(count, undefined, { preVote: seed % 2 === 0, checkQuorum: seed % 3 === 0 }), seed };
    const { violation } = exploreProtocol({ ...options, states: 200_000, walks: 1_000 });
    expect(violation, `seed ${seed}`).toBeNull();
  }
});

test('Raft with 3 nodes passes: every state of all three worlds is seen', () => {
  const { verdict, parts } = exploreProtocol({ ...raftWorld(3), seed: 7, walks: 50 });
  const covered = parts.filter(({ role }) => role === 'cover');
  expect([verdict, ...covered.map(({ truncated, unique }) => [truncated, unique])]).toEqual([
    'pass',
    [null, 412_335],
    [null, 594_777],
    [null, 685_153],
  ]);
});
