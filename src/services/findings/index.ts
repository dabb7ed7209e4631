export { causeLines, placesOfCause } from './cause-lines.ts';
export { describeProgress, describeStop } from './coverage-lines.ts';
export { causeKeyOf, FindingList } from './finding-list.ts';
export type { AcceptedFinding, JudgedSearch, RolloutCoverage, SearchOutcome } from './outcome.ts';
export { answerLines, describeReviewItem, howToSettle, outcomeLines, reviewCount, reviewSection } from './outcome-lines.ts';
export { countPlaces, describePlace, describeState, placeLines } from './place-lines.ts';
export { bestRemedyLines, remedyLines, sortRemedies } from './remedy-lines.ts';
export { checkOnly, checkOperationCount } from './search-request.ts';
