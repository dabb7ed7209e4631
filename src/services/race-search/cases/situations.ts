/** The states from which a pair of operations is tried. */

import type { Experiment, OperationCall } from '../../experiments/index.ts';
import { type Action, type NearLimit, needsOf, type Profile, type Survey } from '../survey/survey.ts';
import { mergeActions } from './context.ts';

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

/** The next call is the first that takes the other steps. */
function atThreshold(base: readonly Action[], { operation, nearLimit }: Profile): readonly Situation[] {
  if (nearLimit?.isThreshold !== true) return [];
  const [variant, next] = nearLimit.nextVariants;
  return [essential([...base, ...nearLimit.repetitions, { operation, variant }], [next, next === variant ? next : next + 1])];
}

/** The operations after which either of the two behaves in another way. */
function predecessorsOf(survey: Survey, first: Profile, second: Profile): readonly Profile[] {
  const isWriter = ({ isReader, isCached }: Profile): boolean => !isReader || isCached;
  if ([first, second].some(({ operation }) => survey.starts.isRecorded(operation)))
    return first === second && isWriter(first) ? [first] : [];
  if (survey.searchesBlindly) return survey.profilesOf(survey.handWritten).filter(isWriter);
  const known = [first, second].flatMap(({ predecessors = [] }) => predecessors);
  return survey.profilesOf(known.flatMap(({ operation, disablesIt }) => (disablesIt && first === second ? [] : operation)));
}

const fillsRecordedCache = ({ starts }: Survey, { operation, isReader, data }: Profile): boolean =>
  isReader && starts.isRecorded(operation) && data.writes.length > 0;

/** The serial run of a pair in a situation. The second call goes to `instance`. */
export function groupIn(
  survey: Survey,
  { before, variants }: Situation,
  pair: readonly [Profile, Profile],
  instance: number,
  probes: readonly OperationCall[] = [],
): Experiment {
  const [first, second] = pair.map(({ operation }, i) => ({ operation, variant: variants[i] ?? 0 })) as [Action, Action];
  const calls = [survey.callOf(first, 1), survey.callOf(survey.inOwnSession(first.operation, second), 2, instance)];
  // A recorded read that fills a cache is a probe only for the pairs that contain it, because it may fail in other states.
  const fillers = pair[0] === pair[1] ? [] : pair.filter((each) => fillsRecordedCache(survey, each));
  const group = survey.experimentOf(before, calls, [
    ...probes,
    ...fillers.map(({ operation }) => survey.callOf({ operation, variant: 0 }, 1)),
  ]);
  return survey.hasPeriodicWork && !survey.areJobsInvolved(...pair) ? survey.withoutJobs(group) : group;
}

/** The first has only what the two operations need. */
export function situationsOf(survey: Survey, first: Profile, second: Profile): readonly Situation[] {
  const base = mergeActions(survey, needsOf(first), needsOf(second));
  const ofBothVariants = mergeActions(survey, base, needsOf(second, 1), needsOf(first, 1));
  const isRecorded = ({ operation }: Profile): boolean => survey.starts.isRecorded(operation);
  // Two recorded requests have different keys anyway. Their other values are left to the variations.
  const hasChoices = (each: Profile): boolean =>
    each.hasChoices && (!isRecorded(each) || (first === second && each.found.outcome.answers[0]?.hasChoices === true));
  // Another operation has its own caller, whose rival may be the first caller.
  const variantsAt = ({ nextVariants, repetitions }: NearLimit): Situation['variants'] =>
    first !== second && repetitions[0]?.extrapolation?.undoesCall ? [0, 0] : nextVariants;
  return [
    essential(base, [0, 0]),
    ...([first, second].some(hasChoices) ? [essential(ofBothVariants, second.hasChoices ? [0, 1] : [1, 0])] : []),
    ...[...new Set([first, second])].flatMap(({ nearLimit }) =>
      nearLimit ? essential([...base, ...nearLimit.repetitions], variantsAt(nearLimit)) : [],
    ),
    ...[first, second].map((each) => further(needsOf(each))),
    ...predecessorsOf(survey, first, second).map((each) =>
      further([...mergeActions(survey, base, needsOf(each)), { operation: each.operation, variant: 0 }]),
    ),
    ...situationsOfChoices(survey, first, second),
    ...[...new Set([first, second])].flatMap((each) => atThreshold(base, each)),
  ];
}
