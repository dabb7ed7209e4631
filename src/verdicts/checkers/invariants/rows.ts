/** Helpers for the checkers in this folder: they select the rows of a history by function, and build the result. */
import type { Value } from '../../../base/core/index.ts';
import { type History, NONE, OK, type TraceView } from '../../trace/index.ts';
import type { Anomaly, Checker, CheckResult } from '../checker.ts';
import { judgeOfOperations } from '../evidence.ts';
import { Teller } from '../story.ts';

/** The maximum number of anomalies in a result. `stats` counts all of them. */
const LISTED_MAX = 100;

/** A checker that needs operations, but not their times. */
export const operationChecker = (name: string, check: Checker['check']): Checker =>
  judgeOfOperations({ name, needs: ['op'], needsTime: false, check });

/** The rows with these functions, in order; empty if there are none. */
export function rowsOf(history: History, functions: readonly string[]): readonly number[] {
  const wanted = history.functions.map((f) => functions.includes(f));
  const rows: number[] = [];
  for (let row = 0; row < history.count; row++) if (wanted[history.f[row] as number] === true) rows.push(row);
  return rows;
}

/** True if the history has no functions other than these, and all of those in `must`. */
export const onlyHas = (history: History, functions: readonly string[], must: readonly string[]): boolean =>
  history.functions.every((f) => functions.includes(f)) && must.every((f) => history.functions.includes(f));

/** The answer of an ok row; undefined if it is unknown. */
export function answerOf(history: History, row: number): Value | undefined {
  const result = history.result[row] as number;
  return history.status[row] === OK && result !== NONE ? (history.values[result] as Value) : undefined;
}

export const argumentOf = (history: History, row: number): Value => {
  const argument = history.argument[row] as number;
  return argument === NONE ? null : (history.values[argument] as Value);
};

export type Breach = Omit<Anomaly, 'key'>;

/**
 * Derives the verdict. Breaches are violations, and warnings are only reported. Without breaches, `open` makes the
 * verdict unknown.
 */
export function conclude(
  view: TraceView,
  breaches: readonly Breach[],
  stats: CheckResult['stats'],
  more: { readonly warnings?: readonly Breach[]; readonly open?: string | null } = {},
): CheckResult {
  const sorted = (breach: Breach): Breach => ({ ...breach, operations: [...new Set(breach.operations)].sort((x, y) => x - y) });
  const anomalies: readonly Anomaly[] = [...breaches, ...(more.warnings ?? [])].slice(0, LISTED_MAX).map(sorted);
  const [first] = breaches.map(sorted);
  if (first !== undefined) {
    const teller = new Teller(view.history, view.timed);
    const story = [...first.operations.map((row) => teller.line(row)), first.message];
    return { verdict: 'violation', anomalies, counterexample: { operations: first.operations, story }, stats };
  }
  if (more.open === undefined || more.open === null) return { verdict: 'pass', anomalies, counterexample: null, stats };
  return { verdict: 'unknown', anomalies, counterexample: null, reason: more.open, stats };
}
