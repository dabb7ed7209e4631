/** How far a comparison has come, in words. */
import { plural } from '../../verdicts/report/index.ts';
import type { ComparisonCoverage, ComparisonResult } from '../race-search/index.ts';
import type { SearchOutcome } from './outcome.ts';

const describeRounds = ({ rounds = [] }: ComparisonCoverage): readonly string[] =>
  rounds.map(({ done, total }, index) => `${index === 0 ? 'first' : 'second'} round: ${done} of ${plural(total, 'candidate')}`);

const describeUnits = ({ pairs, skippedPairs, triples, retries, redeliveries }: ComparisonCoverage): readonly string[] => [
  ...(pairs.total + skippedPairs === 0 ? [] : [`${pairs.done} of ${plural(pairs.total, 'pair')}`]),
  ...(skippedPairs === 0 ? [] : [`${plural(skippedPairs, 'pair')} without shared data skipped`]),
  ...(triples.total === 0 ? [] : [`${triples.done} of ${plural(triples.total, 'triple')}`]),
  ...(retries.total === 0 ? [] : [`${retries.done} of ${retries.total} interrupted and retried`]),
  ...(redeliveries === undefined || redeliveries.total === 0 ? [] : [`${redeliveries.done} of ${redeliveries.total} delivered again`]),
];

const describeOperations = ({ operations: { done, total } }: ComparisonCoverage): string => `${done} of ${plural(total, 'operation')}`;

const isInRounds = ({ rounds = [], hasEndedRounds }: ComparisonCoverage): boolean => rounds.length > 0 && !hasEndedRounds;

/** Whole pairs, triples and retries come after the rounds, and only a search that gets there counts them. */
export function describeComparison({ coverage, leftOut }: Pick<ComparisonResult, 'coverage' | 'leftOut'>): string {
  const parts = isInRounds(coverage) || leftOut !== undefined ? describeRounds(coverage) : describeUnits(coverage);
  return [describeOperations(coverage), ...parts, plural(coverage.experiments, 'experiment')].join(', ');
}

export function describeProgress(coverage: ComparisonCoverage): string {
  if (!isInRounds(coverage)) return `comparing: ${describeComparison({ coverage })}`;
  // Variations and confirmations are no candidates, so only the experiments show their progress.
  const rest = coverage.rounds?.every(({ done, total }) => done === total) ? `, ${plural(coverage.experiments, 'experiment')}` : '';
  return `${describeRounds(coverage)[coverage.rounds?.[1]?.total ? 1 : 0]}, from ${describeOperations(coverage)}${rest}`;
}

/** Why a search that was stopped is no pass. Empty if nothing is left. */
export function describeStop({ left, comparison }: Pick<SearchOutcome, 'left' | 'comparison'>): readonly string[] {
  const coverage = comparison?.coverage;
  const hasRounds = coverage !== undefined && (coverage.rounds?.length || coverage.operations.done < coverage.operations.total);
  const rounds = hasRounds ? ` (the quick rounds were ${coverage.hasEndedRounds ? 'complete' : 'not complete'})` : '';
  return left.length === 0 ? [] : [`the search was stopped before it had covered ${left.join(', ')}${rounds}`];
}
