/**
 * The messages between a search and the thread of a further session.
 *
 * 1. The thread opens its session, and sends a report without a reply.
 * 2. It answers each `experiment` and each `linger` with one report, or with an error.
 * 3. `close` may come at any time. The thread then removes its processes and folders, and exits. So it does after an error.
 */
import type { ExperimentReply, ExperimentRequest } from '../../experiments/index.ts';
import type { SessionLimits } from '../limits.ts';
import type { LearntBehaviour } from '../run/runner.ts';
import type { SharedSetup } from '../run/saved-setup.ts';

/** The fields that the search adds to the thread's `workerData`. */
export interface SessionData {
  readonly sharedSetup: SharedSetup | null;
  readonly skipsTime: boolean;
  readonly quick?: boolean;
}

export type Order =
  | {
      readonly do: 'experiment';
      readonly request: ExperimentRequest;
      readonly learnt: LearntBehaviour;
      /** For replaying recorded operations that only other sessions have surveyed. */
      readonly settleMs: ReadonlyMap<string, number> | undefined;
    }
  | { readonly do: 'linger' }
  | { readonly do: 'close' };

export interface Report {
  readonly reply?: ExperimentReply;
  readonly learnt: LearntBehaviour;
  /** Present after `linger`. */
  readonly limits?: SessionLimits;
}
