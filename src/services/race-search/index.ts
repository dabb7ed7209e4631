/** The serial comparison: which experiment comes next, the judge, and its findings. */

export type { Refusal } from '../experiments/index.ts';
export { KINDS_WITH_OPERATIONS, namesWholeProgram, parseFindingName } from './cases/named-finding.ts';
export {
  type ComparisonFinding,
  type DescribedFinding,
  exactNameOf,
  type FindingRequest,
  findingKinds,
  hasPendingRemedy,
  headlineOf,
  impacts,
  minorReasonOf,
  type ReviewItem,
  withAliases,
} from './judge/finding.ts';
export { PreparedRuns } from './judge/prepared-runs.ts';
export type { BlamedStatement, Remedy } from './judge/remedy.ts';
export { acceptedReason, acceptLine, unusedEntries } from './report/acceptance.ts';
export type { Place } from './report/places.ts';
export type { ComparisonCoverage, ComparisonOptions, ComparisonResult } from './report/result.ts';
export { Comparison } from './search/comparison.ts';
export type { Extent } from './search/search-order.ts';
export type { UnitReport } from './search/unit-report.ts';
export { EXCUSES } from './terms/excuse-table.ts';
export { crashName, joinName, matchesPattern, nameWords } from './terms/name-words.ts';
