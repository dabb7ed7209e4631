/** The sentences about a search that the command and `checkProgram` both print. */
import type { ComparisonCoverage } from '../../../comparison/index.ts';
import { plural } from '../../../report/index.ts';
import { describeRollouts } from '../rollouts/rollout-coverage.ts';
import type { SearchOutcome } from './outcome.ts';

export function describeComparison({
  operations,
  pairs,
  skippedPairs,
  triples,
  retries,
  redeliveries,
  experiments,
}: ComparisonCoverage): string {
  return [
    `${operations.done} of ${plural(operations.total, 'operation')}`,
    ...(pairs.total + skippedPairs === 0 ? [] : [`${pairs.done} of ${plural(pairs.total, 'pair')}`]),
    ...(skippedPairs === 0 ? [] : [`${plural(skippedPairs, 'pair')} without shared data skipped`]),
    ...(triples.total === 0 ? [] : [`${triples.done} of ${plural(triples.total, 'triple')}`]),
    ...(retries.total === 0 ? [] : [`${retries.done} of ${retries.total} interrupted and retried`]),
    ...(redeliveries === undefined || redeliveries.total === 0 ? [] : [`${redeliveries.done} of ${redeliveries.total} delivered again`]),
    plural(experiments, 'experiment'),
  ].join(', ');
}

/** Everything but the findings themselves. */
export function outcomeLines({
  findings,
  unconfirmed,
  accepted,
  acceptedNotSeen,
  comparison,
  rollouts,
  left,
  error,
}: SearchOutcome): readonly string[] {
  // Without findings, these are the reason of the verdict.
  const gaps = [
    ...(rollouts?.gaps ?? []).map((gap) => `note: ${gap}`),
    ...(comparison?.gaps ?? []).map((gap) => `not compared: ${gap}`),
    ...(left.length === 0 ? [] : [`not covered yet: ${left.join(', ')}`]),
  ];
  return [
    ...unconfirmed.map(({ finding: { name, summary, failure }, reason }) =>
      [`seen in seed ${failure.seed}, but not confirmed: ${name}: ${summary}`, ...(findings.length > 0 ? [reason] : [])].join('; '),
    ),
    ...(rollouts === undefined ? [] : describeRollouts(rollouts)),
    ...(comparison === undefined ? [] : [`compared with serial runs: ${describeComparison(comparison.coverage)}`]),
    ...(comparison?.notes ?? []).map((note) => `note: ${note}`),
    ...accepted.map(({ name, reason }) => `accepted: ${name} (${reason})`),
    ...acceptedNotSeen.map((entry) => `accepted, but no longer found: ${entry}`),
    ...(findings.length > 0 ? gaps : []),
    ...(error === undefined ? [] : [`an error ended the search early: ${error}`]),
  ];
}
