/** A mutant that is called harmless is not found. Each of these searches spends its whole budget. */
import { describe, expect, test } from 'vitest';
import { protocolNamed } from '../../src/cli/testing.ts';
import { hunt, huntBudget } from '../../src/simulator/index.ts';
import { harmlessMutants, violationOf } from './mutant-search.ts';

describe.each([
  ['raft', huntBudget],
  ['paxos', { ...huntBudget, seeds: 500 }],
  ['pbft', { seeds: 320, states: 10_000, walks: 20 }],
  ['tendermint', { ...huntBudget, seeds: 150, states: 20_000, walks: 20 }],
])('%s', (name, budget) => {
  const protocol = protocolNamed(name);

  test.each(harmlessMutants(protocol))('$id', (mutant) => {
    expect(violationOf(hunt(protocol.quarry(mutant.id), budget))).toBeNull();
  });
});
