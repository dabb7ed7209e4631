/** A deadlock that is no violation of its run is counted among the run's goals, because goals add up across seeds, threads and workers. */
import type { DeadlockFacts } from '../violations.ts';

export interface NotedDeadlock extends Pick<DeadlockFacts, 'ending' | 'subjects' | 'tables'> {
  readonly summary: string;
  /** The seed of an unclear one, which may have to run again. */
  readonly seed?: number;
}

const PREFIX = 'deadlock ';

export function deadlockGoal({ ending, subjects, tables, text }: DeadlockFacts, seed: number): string {
  const [summary = ''] = text.split('\n', 1);
  return PREFIX + JSON.stringify({ ending, subjects, tables, summary, ...(ending === 'unclear' && { seed }) } satisfies NotedDeadlock);
}

/** An operation may be named `deadlock`, and has goals too. */
export const isDeadlockGoal = (goal: string): boolean => goal.startsWith(`${PREFIX}{`);

export const deadlocksIn = (goals: ReadonlyMap<string, number>): readonly NotedDeadlock[] =>
  [...goals.keys()].filter(isDeadlockGoal).map((goal) => JSON.parse(goal.slice(PREFIX.length)) as NotedDeadlock);
