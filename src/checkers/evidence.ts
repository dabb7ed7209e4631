/**
 * An untested guarantee is never a pass. This rule applies to every checker of operations, from the command, the library
 * and scenarios: if no operation succeeded and no violation was found, the verdict is `unknown`. A violation remains
 * one.
 */
import { OK, type TraceView } from '../trace/index.ts';
import type { Checker, CheckResult } from './checker.ts';

/** Why the operations of a trace test nothing, or null if they do. */
export function untested({ history }: TraceView): string | null {
  if (history.count === 0) return 'there are no operations: nothing was tested';
  const first = history.status.indexOf(OK);
  return first >= 0 && first < history.count ? null : 'not one operation succeeded: nothing was tested';
}

/** Turns `pass` or `skip` into `unknown` if the operations of the trace test nothing. */
export function tested(view: TraceView, result: CheckResult): CheckResult {
  if (result.verdict === 'violation' || result.verdict === 'unknown') return result;
  const reason = untested(view);
  return reason === null ? result : { ...result, verdict: 'unknown', reason };
}

/** Applies this rule to a checker of operations. */
export function judgeOfOperations(checker: Checker): Checker {
  return { ...checker, check: (view, budget) => tested(view, checker.check(view, budget)) };
}
