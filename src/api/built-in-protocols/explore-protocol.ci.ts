import { expect, test } from 'vitest';
import { raftWorld } from '../../protocols/raft/verify/index.ts';
import { defaultCoverage, exploreProtocol } from '../../simulator/index.ts';

test('Raft passes within bounds whose every run is seen, and the parts say which; beyond them it is only hunted', () => {
  const [first] = defaultCoverage(3);
  const result = exploreProtocol({ ...raftWorld(3), coverage: first === undefined ? [] : [first], seed: 7, walks: 50 });
  const covered = result.parts.filter(({ role }) => role === 'cover');
  expect([result.verdict, result.violation]).toEqual(['pass', null]);
  expect(covered.map(({ verdict, truncated, unique, world }) => [verdict, truncated, unique, world])).toEqual([
    [
      'pass',
      null,
      412_335,
      '3 nodes, at most 1 timer that fires, 1 crash, 1 lost message, 1 request; messages in any order, instant disks',
    ],
  ]);
  expect(result.parts.filter(({ role }) => role === 'hunt').every(({ verdict }) => verdict === 'unknown')).toBe(true);
});
