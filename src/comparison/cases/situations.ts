/** The states from which a pair of operations is tried. */

import type { Action, Profile, Survey } from '../survey/survey.ts';
import { mergeActions, needsOf } from './context.ts';

/** What comes before the pair, and the variants of its two calls. */
export interface Situation {
  readonly before: readonly Action[];
  readonly variants: readonly [number, number];
  /** It is tried even if both operations take the same steps as in an earlier situation. */
  readonly isEssential: boolean;
}

const essential = (before: readonly Action[], variants: Situation['variants']): Situation => ({ before, variants, isEssential: true });
const further = (before: readonly Action[]): Situation => ({ before, variants: [0, 0], isEssential: false });

/** Each further way in which a choice behaves meets its like: the same choice, another one of its group, and the same near its limit. */
function situationsOfChoices(survey: Survey, first: Profile, second: Profile): readonly Situation[] {
  const groups = [...new Set([first, second])].flatMap(({ choices }) => choices);
  const needsFor = (a: number, b: number): readonly Action[] => mergeActions(survey, needsOf(first, a), needsOf(second, b));
  const situations = groups.flatMap(({ variants: [a = 0, b], nearLimit }) => [
    ...(a === 0 ? [] : [essential(needsFor(a, a), [a, a])]),
    ...(b === undefined || b === 1 || !first.hasChoices || !second.hasChoices ? [] : [essential(needsFor(a, b), [a, b])]),
    ...(a === 0 || nearLimit === null ? [] : [essential([...needsFor(a, a), ...nearLimit.repetitions], nearLimit.nextVariants)]),
  ]);
  return [...new Map(situations.map((situation) => [JSON.stringify(situation), situation])).values()];
}

/** The first has only what the two operations need. */
export function situationsOf(survey: Survey, first: Profile, second: Profile): readonly Situation[] {
  const base = mergeActions(survey, needsOf(first), needsOf(second));
  const ofBothVariants = mergeActions(survey, base, needsOf(second, 1), needsOf(first, 1));
  const writers = [...survey.profiles.values()].filter(({ isReader, isCached }) => !isReader || isCached);
  const isRecorded = ({ operation }: Profile): boolean => survey.starts.isRecorded(operation);
  // Two recorded requests have different keys anyway.
  const hasChoices = (each: Profile): boolean => each.hasChoices && (first === second || !isRecorded(each));
  const predecessors = writers.filter(
    (each) => (each === first && each === second) || (survey.isSmall && ![each, first, second].some(isRecorded)),
  );
  return [
    essential(base, [0, 0]),
    ...([first, second].some(hasChoices) ? [essential(ofBothVariants, second.hasChoices ? [0, 1] : [1, 0])] : []),
    ...[...new Set([first, second])].flatMap(({ nearLimit }) =>
      nearLimit === null ? [] : essential([...base, ...nearLimit.repetitions], nearLimit.nextVariants),
    ),
    ...[first, second].map((each) => further(needsOf(each))),
    ...predecessors.map((each) => further([...mergeActions(survey, base, needsOf(each)), { operation: each.operation, variant: 0 }])),
    ...situationsOfChoices(survey, first, second),
  ];
}
