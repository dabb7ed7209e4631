/** The repetitions in the plan of a seed, and the goals that count them. */
import type { Goal } from '../../../../simulator/index.ts';

/** A plan does not know how many requests an operation sends, so it names them by their index modulo this. */
export const REQUEST_SLOTS = 4;

export interface PlannedRedelivery {
  /** The `id` of the operation. */
  readonly id: number;
  /** From 0 to `REQUEST_SLOTS` - 1. */
  readonly request: number;
  /** With the original; when its response has arrived; `delayMs` after the end of its operation; or after all operations and faults. */
  readonly when: 'together' | 'after-response' | 'after-operation' | 'at-end';
  readonly delayMs?: number;
  /** 0 is the instance of the original, and 1 the next one of its service. */
  readonly instance: number;
}

/** A run reaches it once for each repetition. */
export const redeliveredGoal = (operation: string): Goal => ({
  name: `${operation} redelivered`,
  about: `a request of ${operation} was delivered again`,
});
