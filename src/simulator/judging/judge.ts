/** Checks the history of a run with the checkers. */

import { synchronous } from '../../base/core/index.ts';
import { type CheckerName, checkers, decideLinearizability, defaultBudget, untested } from '../../verdicts/checkers/index.ts';
import { FAIL, type History, TRACE_VERSION, type TraceView } from '../../verdicts/trace/index.ts';
import { type WorkloadKind, workloads } from '../../verdicts/workloads/index.ts';
import type { Settings, Subject } from '../definition/subject.ts';
import { judgeStaleReads, type StaleRead } from './stale-reads.ts';

/** A trace view that contains only a history. */
export function viewOf(history: History, model: string): TraceView {
  return {
    header: { type: 'header', trace: TRACE_VERSION, model, nodes: history.nodes },
    history,
    beliefs: [],
    faults: [],
    others: [],
    present: new Set(['header', 'op']),
    timed: true,
  };
}

/** Reads that may be old have no place in the one order of all others. */
function without(reads: readonly StaleRead[], history: History): History {
  const status = history.status.slice();
  for (const { row } of reads) status[row] = FAIL;
  return { ...history, status };
}

/** The invariants that need the whole history. Their violations are found at the end of a run. */
export const historyInvariants = ({ promises = {} }: Subject): ReadonlySet<string> =>
  new Set(['linearizability', 'stale-reads', ...Object.keys(promises), ...Object.values(workloads).flatMap(({ checks }) => checks)]);

/** What the checks of a history found. Each sentence begins with the name of its check. */
export interface HistoryFindings {
  readonly broken: string | null;
  /** Checks without an answer, because their budget ran out. */
  readonly undecided: readonly string[];
  /** The rows of the offending operations, if the check names them. */
  readonly operations?: readonly number[];
}

const holds: HistoryFindings = { broken: null, undecided: [] };
const breaks = (broken: string, operations: readonly number[] = []): HistoryFindings => ({ broken, undecided: [], operations });
const undecidedBy = (check: string): string => `${check} could not be decided within the budget`;

/** Checks a history against the protocol's model and promises. */
export function judgeHistory(
  { model, promises = {} }: Subject,
  settings: Settings,
  staleReads: readonly StaleRead[],
  history: History,
  budget = defaultBudget,
): HistoryFindings {
  if (history.count === 0) return holds;
  for (const [invariant, judge] of Object.entries(promises)) {
    const broken = synchronous(judge(viewOf(history, model ?? 'register'), settings), `\`${invariant}\` of \`promises\``);
    if (broken !== null) return breaks(`${invariant}: ${broken}`);
  }
  if (model === null) return holds;
  const stale = judgeStaleReads(history, staleReads);
  if (stale !== null) return breaks(stale);
  const view = viewOf(staleReads.length > 0 ? without(staleReads, history) : history, model);
  const { result, explain } = decideLinearizability(view, { model, budget });
  if (result.verdict === 'violation') {
    const [anomaly] = explain().anomalies;
    return breaks(`linearizability: ${anomaly?.message ?? 'the history is not linearizable'}`, anomaly?.operations);
  }
  return result.stats.objectsUndecided === 0 ? holds : { broken: null, undecided: [undecidedBy('linearizability')] };
}

/** Runs the checks of a kind of workload. */
export function judgeWorkload({ checks, model, initial }: WorkloadKind, history: History): HistoryFindings {
  const view = viewOf(history, model);
  const trace = { ...view, header: { ...view.header, initial } };
  const undecided: string[] = [];
  for (const name of checks) {
    const { verdict, anomalies, reason } = checkers[name as CheckerName].check(trace, defaultBudget);
    if (verdict === 'violation') return breaks(`${name}: ${anomalies[0]?.message ?? 'the history breaks it'}`, anomalies[0]?.operations);
    if (verdict === 'unknown' && untested(trace) === null) undecided.push(`${name}: ${reason}`);
  }
  return { broken: null, undecided };
}
