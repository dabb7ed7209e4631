/** What every oracle gives: one cause of failures, with a run that shows it. */
import type { Failure } from '../../../simulator/index.ts';
import type { DescribedFinding } from '../../race-search/index.ts';

export interface Finding extends DescribedFinding {
  /** A run that fails in this way. */
  readonly failure: Failure;
  /** The run of a seed still has to be shrunk. That of the serial comparison is already small. */
  readonly origin: 'seed' | 'comparison';
  /** @internal Its experiment needs nothing that real processes lack. */
  readonly showsInRealTime?: boolean;
}
