import { describe, expect, it } from 'vitest';
import { errorOf, randomPlan, writesWithout } from './plan-simulation.ts';

const seeds = Array.from({ length: 50 }, (_, i) => i + 1);

describe.each(['raft', 'paxos', 'pbft'] as const)('the planner predicts what %s does in the simulator', (protocol) => {
  it('a write takes as long, within 5 %, in 50 random placements', () => {
    for (const seed of seeds) expect(errorOf(randomPlan(seed, protocol)), `seed ${seed}`).toBeLessThanOrEqual(0.05);
  });

  it('writes go on without the same nodes', () => {
    const answers = seeds.map((seed) => ({ seed, ...writesWithout(randomPlan(seed, protocol), seed) }));
    expect(answers.filter(({ planned, simulated }) => planned !== simulated)).toEqual([]);
    expect(new Set(answers.map(({ planned }) => planned)).size).toBe(2);
  });
});
