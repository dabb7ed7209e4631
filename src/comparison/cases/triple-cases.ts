/** The experiments in which one operation is held while two others run, as when a value is changed and changed back. */
import type { ServiceStep, Work } from '../../experiments/index.ts';
import type { Trial } from '../effects/effects.ts';
import { equivalentHolds, holdPoints } from '../reduction/hold-points.ts';
import type { Profile } from '../survey/survey.ts';
import { type CaseContext, mergeActions, needsOf, overlapAt, probesFor, solosOf } from './context.ts';
import { conflicts } from './data-use.ts';

export type Triple = readonly [held: Profile, second: Profile, third: Profile];

/** The number of triples grows with the cube of this. Larger programs get a third call only where two calls contend. */
const MOST_OPERATIONS = 4;

export function triplesOf(profiles: readonly Profile[]): readonly Triple[] {
  if (profiles.length > MOST_OPERATIONS) return [];
  return profiles
    .filter(({ isReader }) => !isReader)
    .flatMap((held, _, writers) => {
      const rivals = writers.filter(({ data }) => conflicts(data, held.data));
      return rivals.flatMap((second) => rivals.map((third): Triple => [held, second, third]));
    });
}

export function* tripleCases(context: CaseContext, triple: Triple): Work<void> {
  const { survey, instances } = context;
  const calls = triple.map(({ operation }, i) => survey.callOf({ operation, variant: 0 }, i + 1, Math.min(i, 1, instances - 1)));
  const group = survey.experimentOf(mergeActions(survey, ...triple.map((each) => needsOf(each))), calls, probesFor(context, triple));
  const [held, second, third] = (yield* solosOf(context, group)) as readonly [Trial, Trial, Trial];
  const covered: ServiceStep[] = [];
  for (const step of holdPoints(survey, held.outcome, second.outcome, triple[1].data, false)) {
    const outcome = covered.includes(step) ? null : yield* context.attempt(overlapAt(context, group, step, calls, [second, third]));
    if (outcome !== null) covered.push(...equivalentHolds(survey, held.outcome, step, outcome));
  }
}
