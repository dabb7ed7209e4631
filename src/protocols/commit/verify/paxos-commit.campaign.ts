import { expect, test } from 'vitest';
import { campaign } from '../../../simulator/index.ts';
import { paxosCommitSubject } from './paxos-commit.ts';

test('600 seeds of Paxos Commit under every fault: all or nothing, and progress after each heal', { timeout: 900_000 }, () => {
  const { failures } = campaign({ subject: paxosCommitSubject(), seeds: 600, firstSeed: 3000 });
  expect(failures.map(({ seed, result }) => [seed, result.violation])).toEqual([]);
});
