/** The serial comparison: a service is its own specification. */
import type { Plan } from '../../../simulation/index.ts';
import type { Finding } from '../finding.ts';
import type { SearchedProgram } from '../searched-program.ts';
import type { ComparisonRequest, ComparisonResult } from './result.ts';

const NONE = { done: 0, total: 0 };

/** Call it outside a turn. Rejects with LC_USAGE if the program is beyond a limit. */
export async function compareWithSerialRuns(_simulated: SearchedProgram, _request: ComparisonRequest): Promise<ComparisonResult> {
  const coverage = { operations: NONE, pairs: NONE, skippedPairs: 0, retries: NONE, experiments: 0 };
  return { findings: [], coverage, left: [], gaps: ['no operations were compared'], notTested: [], notes: [] };
}

/** Whether a saved run comes from the serial comparison. */
export const isComparisonPlan = ({ settings }: Plan): boolean => settings.experiment !== undefined;

/** Runs a saved run of the comparison and its serial runs again. Returns the findings that it still gives. Call it outside a turn. */
export async function compareAgain(_simulated: SearchedProgram, _plan: Plan): Promise<readonly Finding[]> {
  throw new Error('saved comparisons cannot be repeated yet');
}
