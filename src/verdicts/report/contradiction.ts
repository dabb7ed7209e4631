/** The one violation with which a page opens: its sentence, its operations and its moment. */
import { beliefSource, getOrCreate } from '../../base/core/index.ts';
import type { TraceView } from '../trace/index.ts';
import type { CheckOutcome } from './report.ts';

export interface Contradiction {
  readonly check: string;
  readonly message: string;
  /** Rows of the history. */
  readonly operations: readonly number[];
}

function contradictionOf({ check, result: { anomalies, counterexample, reason } }: CheckOutcome): Contradiction {
  const conclusion = counterexample?.story.at(-1);
  if (counterexample !== null && conclusion !== undefined) return { check, message: conclusion, operations: counterexample.operations };
  const [first] = anomalies;
  return { check, message: first?.message ?? reason ?? `the check ${check} failed`, operations: first?.operations ?? [] };
}

/** A violation that names operations comes first, because the diagram can show it. Null if there is no violation. */
export function mainContradiction(checks: readonly CheckOutcome[]): Contradiction | null {
  const all = checks.filter(({ result }) => result.verdict === 'violation').map(contradictionOf);
  return all.find(({ operations }) => operations.length > 0) ?? all[0] ?? null;
}

/** The rows of all operations that a violated check names. */
export function offendingRows(checks: readonly CheckOutcome[]): ReadonlySet<number> {
  const violated = checks.filter(({ result }) => result.verdict === 'violation');
  return new Set(
    violated.flatMap(({ result }) => [
      ...result.anomalies.flatMap(({ operations }) => operations),
      ...(result.counterexample?.operations ?? []),
    ]),
  );
}

/** The index of the belief with which a second node claims to lead an epoch, or -1. */
export function secondLeader({ beliefs }: TraceView): number {
  const leaders = new Map<string, string>();
  return beliefs.findIndex(({ node, subject, kind, value, epoch }) => {
    const source = beliefSource(kind);
    if (source.kind !== 'role' || value !== 'leader' || epoch === undefined) return false;
    const term = JSON.stringify([subject === node ? '' : subject, source.module, epoch]);
    return getOrCreate(leaders, term, () => node) !== node;
  });
}
