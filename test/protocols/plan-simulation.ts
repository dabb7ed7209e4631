/** Random placements, on which the planner's figures are held against the simulator. */

import { simulatePlacement } from '../../src/api/built-in-protocols/index.ts';
import { Random } from '../../src/base/core/index.ts';
import { latencyOf, outagesOf, type Plan, parsePlan } from '../../src/production/plan/index.ts';

const places = ['frankfurt', 'dublin', 'virginia', 'oregon', 'sao-paulo', 'tokyo', 'singapore', 'sydney', 'mumbai', 'cape-town'];

export function randomPlan(seed: number, protocol: 'raft' | 'paxos' | 'pbft'): Plan {
  const random = new Random(seed, protocol);
  const size = protocol === 'pbft' ? random.pick([4, 5, 7]) : random.pick([3, 4, 5, 7]);
  const nodes = Array.from({ length: size }, (_, i) => ({ name: `node-${i + 1}`, region: random.pick(places), zone: `z${i}` }));
  const clients = Object.fromEntries([random.pick(places), random.pick(places)].map((region) => [region, random.between(1, 9)]));
  return parsePlan({ plan: 1, name: `seed ${seed}`, protocol, nodes, clients }, 'random', () => '');
}

/** The largest difference between a predicted and a simulated median, as a share of the simulated one. */
export function errorOf(plan: Plan): number {
  const { leader, clients } = latencyOf(plan);
  const { writeMs } = simulatePlacement(plan, leader.name);
  return Math.max(
    ...clients.map(({ region, median }) => {
      const simulated = writeMs.get(region) ?? null;
      return simulated === null ? Number.POSITIVE_INFINITY : Math.abs(median.write - simulated) / simulated;
    }),
  );
}

/** Nodes that are down, drawn by the seed: can writes go on? In the plan, and in the simulator. */
export function writesWithout(plan: Plan, seed: number): { readonly planned: boolean; readonly simulated: boolean } {
  const random = new Random(seed, 'lost');
  const lost = new Set(plan.nodes.filter(() => random.below(2) === 0).map((node) => node.name));
  const left = { ...plan, lost };
  const { leader } = latencyOf(left);
  const { writeMs } = simulatePlacement(left, lost.has(leader.name) ? null : leader.name);
  return { planned: outagesOf(left).writes.unavailable < 1, simulated: [...writeMs.values()].some((ms) => ms !== null) };
}
