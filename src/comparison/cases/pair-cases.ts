/** The experiments for one pair of operations: in several states, each is held at its steps while the other runs. */
import { type Experiment, type OperationCall, type Outcome, type ServiceStep, SQLITE, type Work } from '../../experiments/index.ts';
import type { Trial } from '../effects/effects.ts';
import { equivalentHolds, holdPoints } from '../reduction/hold-points.ts';
import type { Profile } from '../survey/survey.ts';
import { type CaseContext, isEarlyOccurrence, mergeActions, needsOf, overlapAt, probesFor, solosOf } from './context.ts';
import { findFit } from './recorded-cases.ts';
import { situationsOf } from './situations.ts';
import { togetherCases } from './together-cases.ts';

const NEVER_OVERLAPPED =
  'some requests never overlapped, because only the first instance accepts them, and that serves one at a time: give it more workers';

const isOk = ({ outcome }: Trial): boolean => outcome.answers[0]?.ok === true;

/** A stall has to outlast a lock, but not the timeout of the held step. The commands of Redis say how long their locks last. */
function stallsOf({ steps }: Outcome, stallMs: number): readonly number[] {
  const lockMs = steps.find((step) => step.lockMs !== undefined)?.lockMs ?? Number.POSITIVE_INFINITY;
  return lockMs <= stallMs ? [lockMs + 1] : [stallMs / 2, stallMs];
}

/** Holds the call of `held`, and runs that of `other`. Where they get in each other's way, a lock may expire, or a third call may get through. */
function* holdCases(context: CaseContext, group: Experiment, held: Trial, other: Trial): Work<void> {
  const { survey, mayStall } = context;
  const [a, b] = [held, other].map(({ experiment }) => experiment.calls[0]) as [OperationCall, OperationCall];
  const { data } = survey.profiles.get(b.operation) as Profile;
  const covered: ServiceStep[] = [];
  for (const step of holdPoints(survey, held.outcome, other.outcome, data, a.instance === b.instance)) {
    if (covered.includes(step)) continue;
    const outcome = yield* context.attempt(overlapAt(context, group, step, [a, b], [other]));
    if (outcome === null) return;
    covered.push(...equivalentHolds(survey, held.outcome, step, outcome));
    const meetsLock = outcome.wasBlocked || (isOk(other) && outcome.answers.some(({ id, ok }) => id === b.id && !ok));
    const countIn = ({ steps }: Outcome): number => steps.filter(({ signature }) => signature === step.signature).length;
    const isRepeated = countIn(outcome) > countIn(held.outcome) + countIn(other.outcome);
    const three = [a, b, { ...b, id: 3 }];
    if (meetsLock && mayStall && !step.isInTransaction)
      for (const leadMs of stallsOf(held.outcome, survey.timing.stallMs))
        yield* context.attempt(overlapAt(context, group, step, [a, b], [other], { leadMs }));
    if (a.operation !== b.operation && (!survey.isSmall || context.hasFinding(b.operation, b.operation))) continue;
    if (meetsLock && !step.isInTransaction) yield* context.attempt(overlapAt(context, group, step, three, [other]));
    if (isRepeated || (outcome.wasBlocked && !step.isInTransaction))
      yield* context.attempt(overlapAt(context, group, step, three, [other], { holdsAgain: true }));
  }
}

/**
 * The races of an operation with its own job. A worker may begin before the request has stored all that the job needs. And two workers
 * can take the same job if the first reads it before it claims it. No lease of the job can expire in either case.
 */
function* ownJobCases(context: CaseContext, { experiment, outcome }: Trial): Work<void> {
  const { survey } = context;
  const steps = survey.stepsOf(outcome).filter(({ peer }) => peer !== SQLITE);
  const ofJob = steps.find(({ isBackground }) => isBackground);
  if (ofJob === undefined) return;
  const isUnclaimed = ofJob.kind === 'read' && survey.isPoll(ofJob);
  const [, ...laterWrites] = steps.filter(
    ({ isBackground, writes, isInTransaction }) => !isBackground && writes.length > 0 && !isInTransaction,
  );
  const leadMs = Math.min(survey.pollMs, survey.timing.longestHoldMs) + survey.timing.quietMs;
  for (const aim of [
    ...(isUnclaimed ? [ofJob] : []),
    ...laterWrites.filter(isEarlyOccurrence).map((step) => ({ ...step, isBefore: true })),
  ])
    yield* context.attempt(overlapAt(context, experiment, aim, experiment.calls, [], { leadMs }));
}

function* overlapCases(context: CaseContext, group: Experiment, solos: readonly Trial[]): Work<void> {
  const [a, b] = group.calls as readonly [OperationCall, OperationCall];
  const [ofA, ofB] = solos as readonly [Trial, Trial];
  yield* holdCases(context, group, ofA, ofB);
  // The same operation may still behave otherwise under another `id`.
  const isSymmetric = a.operation === b.operation && a.variant === b.variant && isOk(ofA) === isOk(ofB);
  if (!isSymmetric) yield* holdCases(context, group, ofB, ofA);
  yield* togetherCases(context, group, solos);
}

/** Operations that share no table, key or host can still share a variable, but only on one instance. */
export function* sharedVariableCases(context: CaseContext, first: Profile, second: Profile): Work<void> {
  const { survey } = context;
  if (context.servesInTurn()) return;
  const calls = [first, second].map(({ operation }, i) => survey.callOf({ operation, variant: 0 }, i + 1));
  const group = survey.experimentOf(mergeActions(survey, needsOf(first), needsOf(second)), calls);
  yield* overlapCases(context, group, yield* solosOf(context, group));
}

/** A pair with a recorded operation is tried in its possible states, up to the first in which each request works alone. */
export function* recordedPairCases(context: CaseContext, first: Profile, second: Profile): Work<void> {
  const { starts } = context.survey;
  const candidates = starts.candidatesOf(first.operation, second.operation);
  let isCompared = false;
  for (const start of candidates) {
    starts.choose([first.operation, second.operation], start);
    const fit = yield* findFit(context, first, second, start === candidates.at(-1) && first !== second);
    if (fit === null) continue;
    const isConfined = fit.instance === 0 && context.instances > 1;
    if (isConfined) context.addPairLimit('one-instance');
    yield* pairCases(isConfined ? { ...context, instances: 1 } : context, first, second);
    if (isConfined && context.servesInTurn()) context.addGap(NEVER_OVERLAPPED);
    if (fit.worksAlone || context.isOver()) return;
    isCompared = true;
  }
  if (first === second)
    context.addGap(
      `${first.operation} replayed once, but not a second time from the same data: keep the files that it writes in $DATA_DIR, or skip it`,
    );
  else if (!isCompared) context.addPairLimit('no-state');
}

export function* pairCases(context: CaseContext, first: Profile, second: Profile): Work<void> {
  const { survey, instances } = context;
  const probes = probesFor(context, [first, second]);
  const shapes = new Set<string>();
  for (const { before, variants, isEssential } of situationsOf(survey, first, second)) {
    if (context.isOver()) return;
    const withSecondOn = (instance: number): Experiment => {
      const calls = [first, second].map(({ operation }, i) => survey.callOf({ operation, variant: variants[i] ?? 0 }, i + 1, i * instance));
      return survey.experimentOf(before, calls, probes);
    };
    const [apart, beside] = [withSecondOn(Math.min(1, instances - 1)), withSecondOn(0)];
    const solos = yield* solosOf(context, apart);
    const shape = solos.map((solo) => [isOk(solo), ...survey.stepsOf(solo.outcome).map((step) => step.signature + step.isEmpty)]).join('|');
    const doesNothing = solos.every((solo) => !isOk(solo) && solo.outcome.changes.length === 0);
    if (doesNothing || (shapes.has(shape) && !isEssential)) continue;
    shapes.add(shape);
    if (shapes.size === 1 && first === second) yield* ownJobCases(context, solos[0] as Trial);
    yield* overlapCases(context, apart, solos);
    if (instances === 1 || context.isOver() || context.servesInTurn()) continue;
    if (survey.isSmall && isEssential) yield* overlapCases(context, beside, yield* solosOf(context, beside));
    else if (shapes.size === 1 && first === second) yield* togetherCases(context, beside, solos);
  }
}
