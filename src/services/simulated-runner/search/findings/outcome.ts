/** What the search of a program gives. */

import type { CampaignResult, Failure, JudgedCampaign } from '../../../../simulator/index.ts';
import type { ComparisonResult, ReviewItem } from '../../../race-search/index.ts';
import type { FaultCoverage } from '../../faults/fault-coverage.ts';
import type { Finding } from '../finding.ts';
import type { RolloutCoverage } from '../rollouts/rollout-coverage.ts';

export interface AcceptedFinding {
  readonly name: string;
  /** From the definition. */
  readonly reason: string;
}

export interface UnconfirmedFinding {
  readonly finding: Finding;
  /** Why its run is no proof, such as that it does not repeat. */
  readonly reason: string;
}

export interface SearchOutcome<Found = Finding> {
  /** The violations, in the order of `findingKinds`. */
  readonly findings: readonly Found[];
  /** What only a guess excuses, and the definition does not accept. It does not change the verdict. */
  readonly review?: readonly ReviewItem[];
  readonly unconfirmed: readonly UnconfirmedFinding[];
  readonly accepted: readonly AcceptedFinding[];
  /** The entries of `accept` that nothing matched. Empty unless the search was complete. */
  readonly acceptedNotSeen: readonly string[];
  /** Absent: the serial comparison did not run to a result. */
  readonly comparison?: ComparisonResult<Found> | undefined;
  /** Present if each seed was a rollout. */
  readonly rollouts?: RolloutCoverage | undefined;
  /** What the search had to cover and did not, because it was stopped. */
  readonly left: readonly string[];
  /** The message of an error that ended the search after a finding. */
  readonly error?: string | undefined;
}

/** `failure` is that of the first finding. */
export type ProgramVerdict = { readonly result: CampaignResult } & (
  | { readonly verdict: 'pass' }
  | { readonly verdict: 'violation'; readonly seed: number; readonly failure: Failure }
  | { readonly verdict: 'unknown'; readonly seed: number; readonly reason: string }
);

/** Its `result` also lists what was not tested. */
export type JudgedProgram = { readonly result: JudgedCampaign; readonly faultCoverage?: FaultCoverage } & SearchOutcome & ProgramVerdict;
