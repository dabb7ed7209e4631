/** What replication did to the runs of a search. Runs count that among their goals, so that seeds and threads add up. */

const PREFIX = 'replicas ';

/** For one database, the number of runs in which each happened. */
export interface ReplicaCoverage {
  /** A replica answered a read. */
  readonly read: number;
  /** It did so while it lacked an acknowledged write. */
  readonly readBehind: number;
  /** That write concerned the rows or keys that were read. */
  readonly staleRead: number;
  /** The primary changed. */
  readonly failover: number;
  readonly lostWrite: number;
}

export type ReplicaEvent = keyof ReplicaCoverage;

export const replicaGoal = (database: string, event: ReplicaEvent): string => `${PREFIX}${database}: ${event}`;
export const isReplicaGoal = (goal: string): boolean => goal.startsWith(PREFIX);

export function replicaCoverageOf(database: string, goals: ReadonlyMap<string, number>): ReplicaCoverage {
  const runs = (event: ReplicaEvent): number => goals.get(replicaGoal(database, event)) ?? 0;
  return {
    read: runs('read'),
    readBehind: runs('readBehind'),
    staleRead: runs('staleRead'),
    failover: runs('failover'),
    lostWrite: runs('lostWrite'),
  };
}

const inRuns = (count: number): string => `in ${count} ${count === 1 ? 'run' : 'runs'}`;

function readsInWords({ read, readBehind, staleRead }: ReplicaCoverage): string {
  if (read === 0) return 'no read went to a replica';
  if (staleRead > 0) return `a read was stale ${inRuns(staleRead)}`;
  return readBehind === 0
    ? 'no read was stale'
    : `no read is known to have been stale, but one met a replica that was behind ${inRuns(readBehind)}`;
}

function writesInWords({ failover, lostWrite }: ReplicaCoverage): string {
  if (failover === 0) return 'the primary never changed';
  const lost = lostWrite === 0 ? 'no acknowledged write was lost' : `an acknowledged write was lost ${inRuns(lostWrite)}`;
  return `the primary changed ${inRuns(failover)}, and ${lost}`;
}

/** One line for each database with replicas. */
export const replicaLines = (replicas: { readonly [database: string]: ReplicaCoverage } = {}): readonly string[] =>
  Object.entries(replicas).map(([database, runs]) => `replicas of ${database}: ${readsInWords(runs)}; ${writesInWords(runs)}`);
