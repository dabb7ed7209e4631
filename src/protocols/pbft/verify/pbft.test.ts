import { describe, expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { campaign, drawPlan, goalsOf, simulate } from '../../../simulator/index.ts';
import { campaignOver, firstSeeds } from '../../../simulator/testing.ts';
import { pbftSubject } from './pbft.ts';
import { pbftSettings } from './pbft-settings.ts';

describe('PBFT in the swarm', () => {
  test('random runs with every fault and up to f liars: one order, a linearizable store, progress after each heal', () => {
    const subject = pbftSubject();
    const result = campaignOver(subject, byLevel({ test: [5, 7, 8, 13, 14, 20, 22], all: firstSeeds(24) }));
    expect(result.failures.map(({ seed, result: { violation } }) => [seed, violation])).toEqual([]);
    const never = goalsOf(subject).filter(({ name }) => result.coverage.get(name) === 0);
    expect(never.map(({ name }) => name)).toEqual([]);
    expect(result.coverage.get('epoch-changed-under-liar')).toBeGreaterThanOrEqual(4);
  });

  test('a plan replays to the same hash, also through encoded bytes', () => {
    const plan = drawPlan(pbftSubject(), 10);
    expect(plan.encoded).toBe(true);
    const first = simulate(pbftSubject(), plan);
    expect(simulate(pbftSubject(), { ...plan, faults: first.resolved }).hash).toBe(first.hash);
  });

  test('with f + 1 liars it breaks, and that is found', () => {
    const { failures } = campaign({ subject: pbftSubject(), seeds: 60, nodes: 4, liars: 2, faults: ['adversary'] });
    expect(failures[0]?.result.violation?.invariant).toBe('linearizability');
  });
});

test('settings that it does not have are refused by name', () => {
  expect(() => pbftSettings({ electionTimeoutMs: 3 })).toThrow(/PBFT has no setting "electionTimeoutMs" \(it has authentication, /);
  expect(() => pbftSettings({ readOnly: 'yes' })).toThrow(/the setting readOnly is a boolean, not "yes"/);
  expect(() => pbftSettings({ authentication: 'none' })).toThrow(/authentication is one of channel, mac, signature, not "none"/);
});
