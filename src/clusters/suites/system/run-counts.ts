/**
 * The figures that accompany the verdict: operations requested, operations acknowledged, and their fate, in the terms of
 * the workload.
 */
import { checkers, countOperations, survivalCounts, unlimitedBudget } from '../../../verdicts/checkers/index.ts';
import { type CheckOutcome, plural } from '../../../verdicts/report/index.ts';
import { FAIL, NONE, OK, type TraceView } from '../../../verdicts/trace/index.ts';

export interface RunCounts {
  readonly operations: number;
  readonly acknowledged: number;
  readonly acknowledgedUpdates: number;
  readonly failed: number;
  readonly unknown: number;
  /** Acknowledged updates that are missing from all final reads. Absent if the workload does not show this. */
  readonly lost?: number;
  /** Acknowledged updates that some final reads show and others do not: the nodes disagree. */
  readonly divergent?: number;
  /** Reads of registers that missed a write acknowledged before they began. */
  readonly stale?: number;
  /** Reads of all accounts with a wrong total. */
  readonly wrongReads?: number;
  /**
   * Violations of the isolation level or of another promise that none of the other counts includes. It is a lower bound,
   * because a checker reports a limited number of each kind.
   */
  readonly anomalies?: number;
  readonly errors: { readonly [code: string]: number };
}

const REGISTER = new Set(['read', 'write', 'get', 'put', 'cas']);
const SETS = new Set(['set', 'set-full', 'replication']);
/** The limit for counting stale reads. The count does not affect the verdict and must not delay the report. */
const STALENESS_STEPS = 20_000_000;

export function runCounts(view: TraceView, kind: string, checks: readonly CheckOutcome[]): RunCounts {
  const { history } = view;
  const errors: { [code: string]: number } = {};
  const { acknowledged, acknowledgedUpdates } = countOperations(history);
  let [failed, unknown] = [0, 0];
  for (let row = 0; row < history.count; row++) {
    const code = history.code?.[row] ?? NONE;
    if (code !== NONE) {
      const word = history.codes?.[code] ?? '?';
      errors[word] = (errors[word] ?? 0) + 1;
    }
    if (history.status[row] === FAIL) failed++;
    else if (history.status[row] !== OK) unknown++;
  }
  return { operations: history.count, acknowledged, acknowledgedUpdates, failed, unknown, errors, ...outcomes(view, kind, checks) };
}

type Outcomes = Pick<RunCounts, 'lost' | 'divergent' | 'stale' | 'wrongReads' | 'anomalies'>;

function outcomes(view: TraceView, kind: string, checks: readonly CheckOutcome[]): Outcomes {
  if (SETS.has(kind)) return survivalCounts(view);
  const statistic = (check: string, name: string): number | undefined => checks.find((one) => one.check === check)?.result.stats[name];
  const lost = statistic('durability', 'lost') ?? statistic('total-queue', 'lost');
  if (lost !== undefined) return { lost };
  const wrongReads = statistic('bank', 'wrongReads');
  if (wrongReads !== undefined) return { wrongReads };
  if (view.history.functions.every((f) => REGISTER.has(f))) {
    const budget = { ...unlimitedBudget, steps: STALENESS_STEPS };
    const { stats } = checkers.staleness.check(view, budget);
    return stats.staleReads === undefined ? {} : { stale: stats.staleReads };
  }
  const broken = checks.filter(({ result }) => result.verdict === 'violation');
  // Checks overlap: a dirty read breaks read atomic and read committed. A sum would count it twice.
  const found = broken.map(({ result }) => Math.max(1, result.stats.anomalies ?? result.anomalies.length));
  return { anomalies: Math.max(0, ...found) };
}

/** Describes the figures that the workload shows. Empty if it shows none. */
export function outcomeInWords(counts: RunCounts): string {
  const { acknowledged, acknowledgedUpdates, lost, divergent = 0, stale, wrongReads, anomalies } = counts;
  const reads = acknowledged - acknowledgedUpdates;
  const figure = (count: number): string => count.toLocaleString('en-US');
  if (stale !== undefined) return `${figure(stale)} of ${plural(reads, 'acknowledged read')} stale`;
  if (wrongReads !== undefined) return `${figure(wrongReads)} of ${plural(reads, 'acknowledged read')} with a wrong total`;
  if (anomalies !== undefined)
    return `${anomalies > 0 ? 'at least ' : ''}${plural(anomalies, 'anomaly', 'anomalies')} in ${figure(acknowledged)} acknowledged operations`;
  if (lost === undefined) return '';
  const apart = divergent > 0 ? `, ${figure(divergent)} on some nodes only` : '';
  return `${figure(lost)} of ${plural(acknowledgedUpdates, 'acknowledged update')} lost${apart}`;
}
