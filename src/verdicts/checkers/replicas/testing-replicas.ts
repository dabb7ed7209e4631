/**
 * For tests: both promises by their definitions, change by change and pair by pair, on small random histories of replicas.
 * Nothing here shares code with the checkers.
 */
import { Random, type Value } from '../../../base/core/index.ts';
import type { BeliefRecord } from '../../trace/index.ts';
import type { ReplicaStep } from './replica-steps.ts';

export interface TestStep {
  readonly replica: string;
  readonly step: ReplicaStep;
}

/** All that a replica knows after each step. Names are unique in these histories. */
function knownAfter(steps: readonly TestStep[]): readonly ReadonlySet<string>[] {
  const known = new Map<string, ReadonlySet<string>>();
  return steps.map(({ replica, step: { made, received, kept } }) => {
    const before = kept === undefined ? [...(known.get(replica) ?? [])] : [];
    const after = new Set([...before, ...(kept ?? received ?? [made as string])]);
    known.set(replica, after);
    return after;
  });
}

const covers = (one: ReadonlySet<string>, other: ReadonlySet<string>): boolean => [...other].every((change) => one.has(change));

/** null: nothing was tested. */
export function convergesByDefinition(steps: readonly TestStep[]): boolean | null {
  const known = knownAfter(steps);
  let tested = false;
  for (let i = 0; i < steps.length; i++)
    for (let j = 0; j < i; j++) {
      const [one, other] = [known[i] as ReadonlySet<string>, known[j] as ReadonlySet<string>];
      if (!covers(one, other) || !covers(other, one)) continue;
      if (steps[i]?.step.shows !== steps[j]?.step.shows) return false;
      if (one.size > 0 && steps[i]?.replica !== steps[j]?.replica) tested = true;
    }
  return tested ? true : null;
}

/** null: nothing was tested. */
export function isCausalByDefinition(steps: readonly TestStep[]): boolean | null {
  const known = knownAfter(steps);
  let tested = false;
  for (const [i, { replica, step }] of steps.entries()) {
    const before = steps.slice(0, i).findLastIndex((other) => other.replica === replica);
    for (const change of step.received ?? []) {
      if (before >= 0 && known[before]?.has(change) === true) continue;
      const made = steps.findIndex((other) => other.step.made === change);
      const causes = [...(known[made] ?? [])].filter((cause) => cause !== change);
      if (causes.some((cause) => known[i]?.has(cause) !== true)) return false;
      if (causes.length > 0) tested = true;
    }
  }
  return tested ? true : null;
}

/** Three replicas that make changes, hear of some, and restart. Now and then one shows what it should not. */
export function drawSteps(seed: number): readonly TestStep[] {
  const random = new Random(seed, 'replicas');
  const replicas = ['a', 'b', 'c'];
  const known = new Map<string, Set<string>>(replicas.map((replica) => [replica, new Set()]));
  const made: string[] = [];
  const wrong = random.pick([0, 0, 40]);
  const steps: TestStep[] = [];
  for (let i = 0; i < 3 + random.below(8); i++) {
    const replica = random.pick(replicas);
    let own = known.get(replica) as Set<string>;
    const step: { made?: string; received?: string[]; kept?: string[] } = {};
    const kind = random.below(10);
    if (kind === 0) {
      step.kept = [...own].filter((change) => change.startsWith(replica));
      own = new Set(step.kept);
    } else if (kind < 4 || made.length === 0) {
      step.made = `${replica}${i}`;
      made.push(step.made);
    } else if (kind < 6) step.received = [...(known.get(random.pick(replicas)) as Set<string>)];
    else step.received = [random.pick(made)];
    for (const change of [...(step.received ?? []), ...(step.made === undefined ? [] : [step.made])]) own.add(change);
    known.set(replica, own);
    const shows: Value = random.below(100) < wrong ? 'wrong' : [...own].sort().join();
    steps.push({ replica, step: { ...step, shows } });
  }
  return steps;
}

export const recordsOf = (steps: readonly TestStep[]): readonly BeliefRecord[] =>
  steps.map(({ replica, step }, seq) => ({
    type: 'belief',
    seq,
    node: replica,
    subject: 'data',
    kind: 'x-changes',
    value: { ...step } as Value,
  }));
