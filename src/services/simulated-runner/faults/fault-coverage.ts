/** Which faults took effect at which kinds of place. Runs count that among their goals, so that seeds and threads add up. */
import { isReplicaGoal, type ReplicaCoverage, replicaCoverageOf } from '../databases/replicas/coverage.ts';
import type { UnreachedWork } from './periodic/periodic-work.ts';

const EFFECT = 'fault ';
const PLACE = 'place ';
const SENT = 'sent ';
export const RESTART_GOAL = 'restarted by the supervisor';
/** Reached by each run that is aimed at a tick. */
export const TICK_GOAL = 'waited for periodic work';

/** What follows the prefix in each goal that has it. */
export const goalsWith = (prefix: string, coverage: ReadonlyMap<string, number>): string[] =>
  [...coverage.keys()].flatMap((goal) => (goal.startsWith(prefix) ? [goal.slice(prefix.length)] : []));

export const effectGoal = (kind: string, where: string): string => `${EFFECT}${kind}: ${where}`;
export const placeGoal = (key: string): string => PLACE + key;
export const sentGoal = (key: string): string => SENT + key;
export const isSentGoal = (goal: string): boolean => goal.startsWith(SENT);

/** The keys of all requests that these runs have seen after the first start, sorted. */
export const requestsSent = (coverage: ReadonlyMap<string, number>): readonly string[] => goalsWith(SENT, coverage).sort();

/** Whether a fault of a run took effect before all instances had been up. */
export const hitsFirstStart = (coverage: ReadonlyMap<string, number>): boolean =>
  goalsWith(effectGoal('first-start', ''), coverage).length > 0;

/** What the faults of a search did. */
export interface FaultCoverage {
  /** For each kind of fault and each kind of place, the number of runs in which it took effect there. */
  readonly effects: { readonly [kind: string]: { readonly [place: string]: number } };
  /** The number of different requests that the services sent in the survey or in any seed, apart from those of their first start. */
  readonly requests: number;
  /** Those of them at which no fault has taken effect. */
  readonly requestsNotHit: readonly string[];
  /** The periodic work that no run has reached. Absent: there is none. */
  readonly workNotReached?: readonly UnreachedWork[];
  /** For each database with replicas: whether reads were really stale, and writes really lost. */
  readonly replicas?: { readonly [database: string]: ReplicaCoverage };
}

/** Separates the goals that count faults from the others. `places` are the keys of the requests to count, and `replicated` the databases with replicas. */
export function splitCoverage(
  all: ReadonlyMap<string, number>,
  places: readonly string[],
  replicated: readonly string[] = [],
): { readonly coverage: ReadonlyMap<string, number>; readonly faultCoverage: FaultCoverage } {
  const effects: { [kind: string]: { [place: string]: number } } = {};
  const counted = [...all].filter(([goal]) => goal.startsWith(EFFECT)).sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1));
  for (const [goal, runs] of counted) {
    const [kind = '', where = ''] = goal.slice(EFFECT.length).split(': ');
    effects[kind] = { ...effects[kind], [where]: runs };
  }
  return {
    coverage: new Map(
      [...all].filter(([goal]) => !goal.startsWith(EFFECT) && !goal.startsWith(PLACE) && !isSentGoal(goal) && !isReplicaGoal(goal)),
    ),
    faultCoverage: {
      effects,
      requests: places.length,
      requestsNotHit: places.filter((key) => !all.has(placeGoal(key))),
      ...(replicated.length > 0 && { replicas: Object.fromEntries(replicated.map((name) => [name, replicaCoverageOf(name, all)])) }),
    },
  };
}

/** One line for each kind of fault. */
export const effectLines = ({ effects }: FaultCoverage): readonly string[] =>
  Object.entries(effects)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(
      ([kind, places]) =>
        `${kind}: ${Object.entries(places)
          .map(([where, runs]) => `${where} ${runs}`)
          .join(', ')}`,
    );
