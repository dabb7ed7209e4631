/** What the search of a program gives. */

import type { CampaignResult, Failure, JudgedCampaign } from '../../../../simulator/index.ts';
import type { SearchOutcome } from '../../../findings/index.ts';
import type { FaultCoverage } from '../../faults/fault-coverage.ts';
import type { Finding } from '../finding.ts';

export interface UnconfirmedFinding {
  readonly finding: Finding;
  /** Why its run is no proof, such as that it does not repeat. */
  readonly reason: string;
}

export interface SimulatedOutcome extends SearchOutcome<Finding> {
  readonly unconfirmed: readonly UnconfirmedFinding[];
}

/** `failure` is that of the first finding. */
export type ProgramVerdict = { readonly result: CampaignResult } & (
  | { readonly verdict: 'pass' }
  | { readonly verdict: 'violation'; readonly seed: number; readonly failure: Failure }
  | { readonly verdict: 'unknown'; readonly seed: number; readonly reason: string }
);

/** Its `result` also lists what was not tested. */
export type JudgedProgram = { readonly result: JudgedCampaign; readonly faultCoverage?: FaultCoverage } & SimulatedOutcome & ProgramVerdict;
