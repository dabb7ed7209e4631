/**
 * Draws short runs with as many Byzantine servers as the protocol tolerates. More often than not, one of them is the
 * first leader. These runs are for campaigns with very many seeds, which check only safety and need early changes of
 * leader.
 */
import { Random } from '../../base/core/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import type { Subject } from '../definition/subject.ts';
import type { Plan } from '../plans/plan.ts';
import { drawnSettings, drawPlan } from '../plans/swarm.ts';
import { nodeName } from '../world/names.ts';
import { renamedReceivers } from './behaviour.ts';

/** The number of steps of one run. It is enough for several changes of leader. */
export const LIAR_STEPS = 1000;
/** The number of steps that a run must reach to count. */
export const LEAST_STEPS = LIAR_STEPS;

const BUSY_ONE_IN = 3;
const FIRST_HONEST_ONE_IN = 4;
const FIRST = nodeName(1, 1);

/** Draws the plan of a seed. `nodes` fixes the number of servers. Without it, most runs have 4. */
export function drawLiarPlan(subject: Subject, seed: number, nodes?: number): Plan {
  const random = new Random(seed, 'liar-plan');
  const size = nodes ?? random.pick([4, 4, 4, 4, 5, 7]);
  const liars = subject.survivesLiars?.(size, drawnSettings(subject, seed, size)) ?? 0;
  // Mostly liars have a run to themselves.
  const calm = random.below(BUSY_ONE_IN) > 0;
  const plan = drawPlan(subject, seed, { nodes: size, liars, ...(calm ? { faults: ['adversary'] as const } : {}) });
  const first = random.below(FIRST_HONEST_ONE_IN) > 0 ? withFirstLeader(plan.faults) : plan.faults;
  const slow = random.below(2) === 0 ? plan.workload : { ...plan.workload, thinkMinUs: 10_000, thinkMaxUs: 100_000 };
  return { ...plan, faults: first, workload: slow, clients: Math.min(plan.clients, 2), liveness: null };
}

/** Server 1 leads first in most protocols: one of the liars takes its place, and it theirs. */
function withFirstLeader(faults: readonly Fault[]): readonly Fault[] {
  const liars = faults.flatMap((fault) => (fault.fault === 'adversary' ? [fault.node] : []));
  const [liar = FIRST] = liars;
  if (liars.includes(FIRST)) return faults;
  const names = new Map([
    [liar, FIRST],
    [FIRST, liar],
  ]);
  return faults.map((fault) => {
    if (fault.fault !== 'adversary') return fault;
    return { ...fault, node: names.get(fault.node) ?? fault.node, behaviour: renamedReceivers(fault.behaviour, names) };
  });
}
