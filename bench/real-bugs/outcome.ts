/** What one part of the benchmark says about one bug. */
import type { Bug } from './catalog.ts';

/** The simulator on the affected version, the simulator on the fixed one, and the stress test on the affected one. */
export const parts = ['affected', 'fixed', 'stress'] as const;
export type Part = (typeof parts)[number];

export interface Outcome {
  /** `unknown` includes errors. */
  readonly verdict: 'pass' | 'violation' | 'unknown';
  /** The violation, or why the verdict is unknown. */
  readonly message: string;
  /** The seeds that ran, or the operations of a stress test. */
  readonly count: number;
  readonly cpuSeconds: number;
}

export const isFound = (bug: Bug, outcome: Outcome | undefined): boolean =>
  outcome?.verdict === 'violation' && bug.reason.test(outcome.message);
