/** The interface of all checkers: pure functions that read a trace and return a verdict with an explanation. */
import type { RecordType, TraceView } from '../trace/index.ts';

/** `unknown` if the check was undecided, for example because the budget ran out. `skip` if the trace lacks necessary data. */
export type Verdict = 'pass' | 'violation' | 'unknown' | 'skip';

export interface Budget {
  /** The maximum number of search steps. */
  readonly steps: number;
  /** The maximum size of the search tables in bytes. */
  readonly bytes: number;
  /** True if the time is over. Checkers call it every few thousand steps. */
  expired(): boolean;
}

export interface Anomaly {
  /** stale-read, lost-write, split-brain, non-linearizable, monotonic-reads ... */
  readonly kind: string;
  /** One sentence for people, with nodes, values and times. */
  readonly message: string;
  /** The rows of the operations in the history. */
  readonly operations: readonly number[];
  readonly key?: number;
}

/**
 * A minimal set of operations. The trace still violates the guarantee if all other operations are weakened, but no
 * longer if any member is weakened too. A weakened read is dropped, and a weakened update may take effect at any time or
 * never. Where that would take many operations, those that ended before the set or began after it keep their times.
 */
export interface Counterexample {
  readonly operations: readonly number[];
  /** The explanation, with one line for each operation and the contradiction last. */
  readonly story: readonly string[];
}

export interface CheckResult {
  readonly verdict: Verdict;
  readonly anomalies: readonly Anomaly[];
  readonly counterexample: Counterexample | null;
  /** Why the verdict is `unknown` or `skip`: the missing data, or what was decided before the budget ran out. */
  readonly reason?: string;
  readonly stats: { readonly [name: string]: number };
}

export interface Checker {
  readonly name: string;
  readonly needs: readonly RecordType[];
  /** True if the checker needs `timeNs` on operations. */
  readonly needsTime: boolean;
  check(trace: TraceView, budget: Budget): CheckResult;
}
