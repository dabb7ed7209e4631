/** Learns what has to be known of an operation before it is overlapped: its data, its background work and its noise. */
import { MOST_CHANGES } from '../../database-changes/index.ts';
import { intersects, joinUses, MEMORY } from '../../dependencies/index.ts';
import type { ServiceStep, Work } from '../../experiments/index.ts';
import { needsOf } from '../cases/context.ts';
import { whyHidden } from '../cases/recorded-cases.ts';
import { isEmpty } from '../effects/difference.ts';
import { isReader, type Trial } from '../effects/effects.ts';
import { Excuses } from '../excuses/table.ts';
import { changedColumnsIn } from '../reduction/dependence.ts';
import { serialRun } from '../serial-orders.ts';
import { examineMemory } from './memory.ts';
import { type Profile, type Survey, succeeded } from './survey.ts';

const NEUTRAL_HEADER = /^(accept|accept-encoding|connection|content-\w+|host|sec-fetch-\w+|transfer-encoding|user-agent):/i;

/** The headers of a request that may hold a login, or name a user or tenant. */
function identityIn(request: string): string {
  const [, ...headers] = (request.split('\r\n\r\n', 1)[0] as string).split('\r\n');
  return headers.filter((header) => !NEUTRAL_HEADER.test(header)).join('\n');
}

/** Null if none of the steps is background work. */
function settleMsOf({ timing, leastSettleMs }: Survey, steps: readonly ServiceStep[], pollMs: number): number | null {
  const lastUs = Math.max(0, ...steps.flatMap(({ isBackground, atUs }) => (isBackground ? atUs : [])));
  const backgroundMs = Math.max(leastSettleMs, Math.ceil((2 * lastUs) / 1000) + pollMs + 4 * timing.quietMs);
  return lastUs === 0 ? null : Math.min(backgroundMs, Math.max(timing.longWaitMs, leastSettleMs));
}

/** How long the operation's background work takes. In a recorded product, what a twin lacks was the work of a rare timer. */
function* measureBackground(survey: Survey, long: Trial): Work<number> {
  const [steps, { quietMs }] = [survey.stepsOf(long.outcome), survey.timing];
  const pollMs = survey.routine.pollMs(survey.tellsTimersApart ? survey.useOf(long.outcome).writes : undefined);
  const settleMs = settleMsOf(survey, steps, pollMs);
  if (settleMs === null || !survey.tellsTimersApart || !survey.hasPeriodicWork) return settleMs ?? quietMs;
  const twin = yield* survey.run({ ...long.experiment, settleMs, isTwin: true });
  survey.knowledge.effects.learnNoise(long, twin);
  const [{ writes }, again] = [survey.useOf(twin.outcome), new Set(twin.outcome.steps.map(({ signature }) => signature))];
  const isOwn = (step: ServiceStep): boolean => survey.isPoll(step) || again.has(step.signature) || intersects(step.writes, writes);
  return settleMsOf(survey, steps.filter(isOwn), pollMs) ?? quietMs;
}

/** Runs the operation again, and waits long. If it ends as the first run did, it also shows that no memory of the process matters. */
function* runWithLongWait(survey: Survey, operation: string, found: Trial): Work<Trial> {
  const { effects, outcomes } = survey.knowledge;
  const experiment = { ...found.experiment, settleMs: survey.timing.longWaitMs };
  const hasSteps = survey.stepsOf(found.outcome).length > 0;
  const long = yield* survey.run(experiment);
  const isSame = !effects.differBeyondChance(found, long);
  if (!hasSteps) outcomes.statefulOperations.add(operation);
  if (isSame) return long;
  if (hasSteps) yield* examineMemory(survey, operation, found);
  return yield* survey.run(experiment);
}

/** `found` is the first run in which the operation has worked. */
export function* addProfile(survey: Survey, found: Trial): Work<Profile> {
  const { starts } = survey;
  const { effects, outcomes, isRealTime } = survey.knowledge;
  const operation = found.experiment.calls[0]?.operation as string;
  const long = yield* runWithLongWait(survey, operation, found);
  // A first request may load settings, and in real time it is slow. It then cannot stand for the later ones.
  if (isRealTime === true || survey.shapeOf(found) !== survey.shapeOf(long)) outcomes.forget(found.experiment);
  const hidden = starts.isRecorded(operation) && !starts.comesLast(operation) ? whyHidden(effects, long) : null;
  if (hidden !== null) outcomes.replayFailures.set(operation, `${operation} could not be compared: ${hidden}`);
  const isOnlyReading = isReader(effects, long);
  const inMemory = outcomes.statefulOperations.has(operation) ? [MEMORY] : [];
  const facts = [found, long].flatMap((trial) => effects.factsOf(trial));
  if (isOnlyReading) for (const { place } of facts) effects.caches.add(place);
  survey.renewals.learn(operation, long.outcome);
  const paths = [long, found].map(({ outcome }) => survey.pathOf(operation, outcome));
  const uses = [long, found].map(({ outcome }, i) => survey.useOf(outcome, paths[i]));
  const profile: Profile = {
    operation,
    needs: found.experiment.prefix.map((call) => call.operation),
    data: joinUses([...uses, { reads: inMemory, writes: isOnlyReading ? [] : inMemory }]),
    paths,
    changedColumns: changedColumnsIn(long.outcome.changes),
    identity: identityIn(found.outcome.answers[0]?.requests[0] ?? ''),
    settleMs: yield* measureBackground(survey, long),
    hasChoices: found.outcome.answers.some((answer) => answer.hasChoices),
    isReader: isOnlyReading,
    isCached: false,
    hasEffect: facts.length > 0 || [found, long].some(({ outcome }) => outcome.changes.length > 0),
    isBulky: long.outcome.changes.length * survey.handWritten.length > MOST_CHANGES / 2,
    choices: [],
  };
  survey.profiles.set(operation, profile);
  return profile;
}

/** Runs two calls one after the other, as the judge will. Returns whether they leave more behind than one call. */
function* runTwice(survey: Survey, profile: Profile, solo: Trial): Work<boolean> {
  const { operation } = profile;
  const runOn = (instance: number, ids: readonly number[]): Work<Trial> => {
    const calls = [survey.callOf({ operation, variant: 0 }, 1), survey.callOf({ operation, variant: 0 }, 2, instance)];
    const turns = ids.map((id) => ({ id }));
    return survey.runUnlessKnown(serialRun(survey.experimentOf(needsOf(profile), calls), turns));
  };
  const apart = Math.min(1, survey.runner.frontCount - 1);
  const other = yield* runOn(apart, [2]);
  // A service that cuts ids off gives two rows the same one.
  const twice = yield* survey.withFittingIds(yield* runOn(succeeded(other) ? apart : 0, [2, 1]));
  const leavesTheSame = (once: Trial): boolean =>
    once.outcome.changes.length === twice.outcome.changes.length &&
    isEmpty(survey.knowledge.effects.differenceOf(twice, once, { excuses: new Excuses(() => false) }));
  const hasEffect = ({ outcome }: Trial): boolean => outcome.changes.length + outcome.outsideCalls.length > 0;
  return ![solo, other].every((each) => succeeded(each) && hasEffect(each)) || ![solo, other].some(leavesTheSame);
}

export function* prepareForOverlaps(survey: Survey, operation: string): Work<void> {
  const profile = survey.profileOf(operation);
  if (profile.accumulates !== undefined) return;
  const solo = yield* survey.runUnlessKnown(survey.soloAfter(profile.needs, operation));
  survey.knowledge.effects.learnNoise(solo, yield* survey.run({ ...solo.experiment, isTwin: true }));
  const isPure = profile.isReader && profile.data.writes.length === 0;
  survey.update(operation, { accumulates: !isPure && (yield* runTwice(survey, profile, solo)) });
}
