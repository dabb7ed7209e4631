import { expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { drawPlan, goalsOf, simulate } from '../../../simulator/index.ts';
import { campaignOver, firstSeeds } from '../../../simulator/testing.ts';
import { paxosCommitSubject } from './paxos-commit.ts';
import { paxosCommitSettings } from './paxos-commit-settings.ts';

test('random runs under every fault: all or nothing, clients see a linearizable store, and every goal is reached', () => {
  const subject = paxosCommitSubject();
  const result = campaignOver(subject, byLevel({ test: [1, 2, 3, 8, 14, 33], all: firstSeeds(60) }));
  expect(result.failures.map(({ seed, result: { violation } }) => [seed, violation])).toEqual([]);
  expect(goalsOf(subject).filter(({ name }) => result.coverage.get(name) === 0)).toEqual([]);
});

test('a plan replays to the same hash, also through encoded bytes', () => {
  const plan = drawPlan(paxosCommitSubject(), 10);
  expect(plan.encoded).toBe(true);
  const first = simulate(paxosCommitSubject(), plan);
  expect(simulate(paxosCommitSubject(), { ...plan, faults: first.resolved }).hash).toBe(first.hash);
});

test('settings that it does not have are refused by name', () => {
  expect(() => paxosCommitSettings({ presumption: 'abort' })).toThrow(/paxos-commit has no setting "presumption" \(it has retryMs, /);
});
