/** The few experiments of a likely race. They are among those of its pair, so their outcomes are used again there. */
import { type OperationCall, type ServiceStep, SQLITE, type Work } from '../../experiments/index.ts';
import type { Trial } from '../effects/effects.ts';
import type { LikelyRace } from '../order/likely-races.ts';
import { HoldPoints } from '../reduction/hold-points.ts';
import { type Profile, succeeded } from '../survey/survey.ts';
import { type CaseContext, overlapAt, solosOf } from './context.ts';
import { groupIn, situationsOf } from './situations.ts';
import { togetherCases } from './together-cases.ts';

/** With `inAllStates`, the race is also tried near the limits, and with other choices. */
export function* likelyCases(context: CaseContext, race: LikelyRace, inAllStates: boolean): Work<void> {
  const { survey, outcomes, instances } = context;
  const [first, second = first] = survey.profilesOf([race.held, race.other]) as readonly [Profile, Profile?];
  const situations = situationsOf(survey, first, second).filter(({ isEssential }) => isEssential);
  for (const situation of inAllStates ? situations.slice(1) : situations.slice(0, 1)) {
    const apart = groupIn(survey, situation, [first, second], Math.min(1, instances - 1));
    // Each of its experiments would start the services.
    if (context.isOver() || outcomes.needsFreshProcesses(apart)) return;
    const isConfined = survey.starts.isRecorded(race.held) && !(yield* solosOf(context, apart)).every(succeeded);
    const group = isConfined ? groupIn(survey, situation, [first, second], 0) : apart;
    const solos = yield* solosOf(context, group);
    const [held, other] = (first.operation === race.held ? solos : solos.toReversed()) as readonly [Trial, Trial];
    const calls = [held, other].map(({ experiment }) => experiment.calls[0] as OperationCall);
    const points = [...new HoldPoints(survey, held, other)];
    const pointAt = ({ signature, occurrence }: ServiceStep): ServiceStep | undefined =>
      points.find((step) => step.signature === signature && step.occurrence === occurrence);
    for (const step of race.reads.flatMap((read) => pointAt(read) ?? []))
      yield* context.attempt(overlapAt(context, group, step, calls, [other]));
    if (race.reads.some(({ peer }) => peer === SQLITE)) yield* togetherCases(context, group, solos, false);
  }
}
