/**
 * The scheduler of Fischer, Lynch, Paterson 1985. It keeps a run bivalent, which means that both decisions stay
 * possible. It delivers the oldest message that keeps the run bivalent. The other messages wait, but none of them
 * forever (lemma 3). The scheduler knows nothing of the protocol. It shows that both decisions are possible by two runs
 * that reach them.
 */
import type { NodeId } from '../../base/core/index.ts';
import type { AsynchronousRun } from './asynchronous-run.ts';

/** Deliveries that a run which shows a decision may take. */
const SHOWN_WITHIN = 60;

/** All orders of `items`. */
function orders<T>(items: readonly T[]): readonly (readonly T[])[] {
  if (items.length < 2) return [items];
  return items.flatMap((item, i) => orders([...items.slice(0, i), ...items.slice(i + 1)]).map((rest) => [item, ...rest]));
}

/** Goes on with messages of the first senders first, until somebody decides. */
function decisionOf(run: AsynchronousRun, favoured: readonly NodeId[]): unknown {
  for (let i = 0; i < SHOWN_WITHIN && run.decisions.size === 0 && run.underWay.length > 0; i++) {
    let best = 0;
    const rank = (at: number): number => favoured.indexOf(run.underWay[at]?.from ?? 0);
    for (let at = 1; at < run.underWay.length; at++) if (rank(at) < rank(best)) best = at;
    run.deliver(best);
  }
  return run.decisions.values().next().value;
}

/**
 * Returns whether the run can still reach two different decisions. True is proved by two runs. False only means that no
 * such runs were found.
 */
export function isBivalent(run: AsynchronousRun): boolean {
  if (run.decisions.size > 0) return false;
  const reached = new Set<unknown>();
  for (const favoured of orders([...run.processes.keys()])) {
    const decision = decisionOf(run.copy(reached.size), favoured);
    if (decision !== undefined) reached.add(decision);
    if (reached.size > 1) return true;
  }
  return false;
}

export interface Kept {
  /** The number of deliveries. */
  readonly steps: number;
  readonly decided: boolean;
  /** Whether both decisions were shown to be possible after every delivery. */
  readonly bivalent: boolean;
  /** The round of the slowest process. */
  readonly rounds: number;
  /** The longest wait of any message, delivered or still under way, in deliveries. */
  readonly longestWait: number;
}

/** Delivers `steps` messages and keeps the run undecided for as long as possible. It ends when a process decides. */
export function keepUndecided(run: AsynchronousRun, steps: number): Kept {
  let longestWait = 0;
  let bivalent = isBivalent(run);
  while (run.steps < steps && run.decisions.size === 0 && run.underWay.length > 0) {
    const chosen = run.underWay.findIndex((_, at) => {
      const next = run.copy(at);
      next.deliver(at);
      return isBivalent(next);
    });
    if (chosen < 0) bivalent = false;
    const at = Math.max(0, chosen);
    longestWait = Math.max(longestWait, run.steps - (run.underWay[at]?.sentAt ?? 0));
    run.deliver(at);
  }
  for (const { sentAt } of run.underWay) longestWait = Math.max(longestWait, run.steps - sentAt);
  return { steps: run.steps, decided: run.decisions.size > 0, bivalent, rounds: Math.min(...run.rounds.values()), longestWait };
}
