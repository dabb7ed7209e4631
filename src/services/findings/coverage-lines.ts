/** How far a comparison has come, in words. */
import { plural } from '../../verdicts/report/index.ts';
import type { ComparisonCoverage, ComparisonResult } from '../race-search/index.ts';
import type { SearchOutcome } from './outcome.ts';

const describeUnits = ({ pairs, skippedPairs, triples, retries, redeliveries }: ComparisonCoverage): readonly string[] => [
  ...(pairs.total + skippedPairs === 0 ? [] : [`${pairs.done} of ${plural(pairs.total, 'pair')}`]),
  ...(skippedPairs === 0 ? [] : [`${plural(skippedPairs, 'pair')} without shared data skipped`]),
  ...(triples.total === 0 ? [] : [`${triples.done} of ${plural(triples.total, 'three-request case')}`]),
  ...(retries.total === 0 ? [] : [`${retries.done} of ${retries.total} interrupted and retried`]),
  ...(redeliveries === undefined || redeliveries.total === 0 ? [] : [`${redeliveries.done} of ${redeliveries.total} delivered again`]),
];

const describeOperations = ({ operations: { done, total } }: ComparisonCoverage): string => `${done} of ${plural(total, 'operation')}`;

const isTryingPlaces = ({ rounds = [], hasEndedRounds }: ComparisonCoverage): boolean => rounds.length > 0 && !hasEndedRounds;

/** Pairs, triples and retries are searched in full after the list of places, so they are counted only from then on. */
export function describeComparison({ coverage, leftOut }: Pick<ComparisonResult, 'coverage' | 'leftOut'>): string {
  const parts = isTryingPlaces(coverage) || leftOut !== undefined ? [] : describeUnits(coverage);
  return [describeOperations(coverage), ...parts, plural(coverage.experiments, 'experiment')].join(', ');
}

export function describeProgress(coverage: ComparisonCoverage): string {
  const { begun = 0, done = 0, total = 0 } = coverage.places ?? {};
  const ofPlaces = isTryingPlaces(coverage) && total > 0 ? `${begun} of ${plural(total, 'place')} begun, ${done} finished; ` : '';
  return `comparing: ${ofPlaces}${describeComparison({ coverage })}`;
}

/** What the comparison has searched, for the line with the verdict. */
export const describeScope = ({ comparison }: Pick<SearchOutcome, 'comparison'>): string =>
  plural(comparison?.coverage.operations.done ?? 0, 'operation');

/** Why a search that was stopped is no pass. Empty if nothing is left. */
export const describeStop = ({ left }: Pick<SearchOutcome, 'left'>): readonly string[] =>
  left.length === 0 ? [] : [`the search was stopped before it had covered ${left.join(', ')}`];
