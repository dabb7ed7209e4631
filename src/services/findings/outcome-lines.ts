/** The sentences about a search that the commands and `checkProgram` print. */
import { oneLine, plural } from '../../verdicts/report/index.ts';
import { type ComparisonResult, headlineOf, type ReviewItem } from '../race-search/index.ts';
import { placesOfCause } from './cause-lines.ts';
import { describeComparison } from './coverage-lines.ts';
import type { RolloutCoverage, SearchOutcome } from './outcome.ts';
import { placeLines } from './place-lines.ts';

/** How many unreached places are listed per reason. The HTML page lists none here, because it has a table of all places. */
const MOST_PLACES = { page: 0, least: 0, brief: 1, usual: 5, all: Number.POSITIVE_INFINITY };

export type Detail = keyof typeof MOST_PLACES;

function describeRollouts({ from, migrations, seeds, operations, notes }: RolloutCoverage): readonly string[] {
  const only = (['new', 'old'] as const).flatMap((release) =>
    operations[release].length === 0 ? [] : [`only the ${release} release has ${operations[release].join(', ')}`],
  );
  return [
    `${plural(seeds.all, 'rollout')} from ${from}: ${seeds.mixed} with both releases at once, ${seeds.rolledBack} with a rollback`,
    migrations.length === 0 ? 'no migrations run before the first instance is replaced' : `migrations under load: ${migrations.join(', ')}`,
    [`${plural(operations.both.length, 'operation')} compared with each release alone`, ...only].join('; '),
    ...notes.map((note) => `note: ${note}`),
  ];
}

/** One line, whatever line breaks and control characters the user's data has. */
export const describeReviewItem = (item: ReviewItem): string =>
  oneLine(`${item.name}: ${headlineOf(item)} (may be harmless: ${item.reason})`);

/** `strictOption` is `--strict` for the command. */
export const howToSettle = (strictOption: string): string =>
  `To silence an item, add its name to \`accept\` in the definition, or its table to \`ignore\`; ${strictOption} makes them findings.`;

/** The end of the line with the verdict. Empty if there is nothing to review. */
export const reviewCount = (review: readonly ReviewItem[] = []): string => (review.length === 0 ? '' : `; ${review.length} to review`);

/** The section "To review" of `checkProgram`. Empty if there is nothing to review. */
export function reviewSection({ review = [] }: SearchOutcome): readonly string[] {
  if (review.length === 0) return [];
  return ['To review:', ...review.map((item) => `  ${describeReviewItem(item)}`), howToSettle('`strict: true`')];
}

/** Whether the finding of `only` is still there. Empty if no finding was asked for. */
export function answerLines({ asked, gone }: Pick<ComparisonResult, 'asked' | 'gone'> = {}): readonly string[] {
  if (gone !== undefined) return [`${gone.name} is gone: tried in ${plural(gone.orders, 'order')}`];
  if (asked === undefined) return [];
  return [asked.isFound ? `${asked.name} is still there` : `${asked.name} could not be checked`];
}

/** Everything but the findings and the items to review. */
export function outcomeLines(outcome: SearchOutcome, detail: Detail = 'usual'): readonly string[] {
  const { findings, unconfirmed, accepted, acceptedNotSeen, comparison, rollouts, left, error } = outcome;
  const isShort = detail === 'least' || detail === 'brief';
  // Without findings, these are the reason of the verdict.
  const gaps = [
    ...(rollouts?.gaps ?? []).map((gap) => `note: ${gap}`),
    ...(comparison?.gaps ?? []).map((gap) => `not compared: ${gap}`),
    ...(left.length === 0 ? [] : [`not covered yet: ${left.join(', ')}`]),
  ];
  return [
    ...answerLines(comparison),
    ...unconfirmed.flatMap(({ finding, finding: { name, summary, failure, cause }, reason, rerun }) =>
      failure === undefined
        ? [
            `not confirmed: ${name}: ${headlineOf(finding)} (${reason})`,
            ...(cause ? [`its cause: ${[cause.kind, ...placesOfCause(finding)].join(', at ')}. ${cause.explanation}`] : []),
            `to confirm it: ${rerun}`,
          ]
        : [`seen in seed ${failure.seed}, but not confirmed: ${name}: ${summary}`, ...(findings.length > 0 ? [reason] : [])].join('; '),
    ),
    ...(rollouts === undefined ? [] : describeRollouts(rollouts)),
    ...(isShort && comparison?.places?.every(({ state }) => state === 'race') ? [] : placeLines(comparison?.places, MOST_PLACES[detail])),
    ...(comparison === undefined || isShort ? [] : [`tried: ${describeComparison(comparison)}`]),
    ...(comparison?.leftOut === undefined || isShort ? [] : [`--quick left out: ${comparison.leftOut}`]),
    ...(comparison?.notes ?? []).map((note) => `note: ${note}`),
    ...accepted.map(({ name, reason }) => `accepted: ${name} (${reason})`),
    ...acceptedNotSeen.map((entry) => `accepted, but no longer found: ${entry}`),
    ...(findings.length > 0 ? gaps : []),
    ...(error === undefined ? [] : [`an error ended the search early: ${error}`]),
  ].map(oneLine);
}
