import { describe, expect, it, test } from 'vitest';
import { gossipRounds } from '../../src/production/plan/index.ts';
import { spread } from '../../src/protocols/gossip/index.ts';

const median = (members: number, runs: number): number =>
  Array.from({ length: runs }, (_, i) => spread({ members, fanout: 3, seed: i + 1 }).rounds).sort((a, b) => a - b)[runs >> 1] as number;

describe('news in a large group', () => {
  test.each([
    [1000, 31],
    [10_000, 15],
    [100_000, 5],
  ])('%d members know after as many rounds as expected', (members, runs) => {
    expect(Math.abs(median(members, runs) - Math.ceil(gossipRounds({ members, fanout: 3 })))).toBeLessThanOrEqual(1);
  });

  it('misses some for good if half of the messages are lost, and nobody if members exchange what they know', () => {
    const missed = (exchangeEvery: number): number =>
      Array.from({ length: 20 }, (_, i) =>
        spread({ members: 1000, fanout: 3, rounds: 4, lossPpm: 500_000, exchangeEvery, seed: i + 1 }),
      ).reduce((sum, run) => sum + run.missed, 0);
    expect(missed(0)).toBeGreaterThan(0);
    expect(missed(5)).toBe(0);
  });
});
