/**
 * Finds out which credentials a recording needs. A success proves too little, since a service may also serve a guest.
 *
 * 1. A replay with all credentials gives the expected statuses and facts.
 * 2. A group of credentials is not needed if a replay without it gives them too. Otherwise each half of the group is tried.
 * 3. Before a missing fact counts, the first replay is repeated. What differs then, such as a time, is no longer expected.
 */
import type { Credentials } from './credentials.ts';

/** Each replay restarts the service. */
const MOST_TRIALS = 16;

export interface ObservedReplay {
  /** A recorded request that is refused. */
  readonly failure: string | undefined;
  readonly statuses: readonly number[];
  /** What the services have written and sent. */
  readonly facts: ReadonlySet<string>;
  /** The statements of the services, with their values. */
  readonly statements: string;
}

export interface TrialResult {
  readonly unneeded: Credentials;
  /** Why the other credentials may not be needed either. */
  readonly doubt?: string | undefined;
}

export async function findUnneededCredentials(
  credentials: Credentials,
  replayWithout: (omitted: Credentials) => Promise<ObservedReplay>,
): Promise<TrialResult> {
  const baseline = await replayWithout(new Map());
  let unneeded: Credentials = new Map();
  if (baseline.failure !== undefined) return { unneeded, doubt: baseline.failure };
  let expected = [...baseline.facts];
  const hasSameStatuses = ({ statuses }: ObservedReplay): boolean => String(statuses) === String(baseline.statuses);
  const worksWithout = async (omitted: Credentials): Promise<boolean> => {
    const trial = await replayWithout(omitted);
    if (!hasSameStatuses(trial)) return false;
    if (expected.every((fact) => trial.facts.has(fact))) return true;
    const again = await replayWithout(new Map());
    if (hasSameStatuses(again)) expected = expected.filter((fact) => again.facts.has(fact));
    return expected.every((fact) => trial.facts.has(fact));
  };
  // A value in a statement may be the key of a lock, which only overlapping requests would miss.
  const candidates = [...credentials].filter(([, values]) => ![...values].some((value) => baseline.statements.includes(value)));
  const groups = candidates.length === 0 ? [] : [candidates];
  for (const [count, group] of groups.entries()) {
    if (count === MOST_TRIALS) return { unneeded, doubt: `the limit of ${MOST_TRIALS} trials was reached` };
    const omitted: Credentials = new Map([...unneeded, ...group]);
    const middle = Math.floor(group.length / 2);
    if (await worksWithout(omitted)) unneeded = omitted;
    else if (middle > 0) groups.push(group.slice(0, middle), group.slice(middle));
  }
  return { unneeded };
}
