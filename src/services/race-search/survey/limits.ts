/** Repeats an operation until it is refused or takes other steps. That shows its limit, or its cache. Made rows reach a distant limit. */

import { plural } from '../../../verdicts/report/index.ts';
import { intersects, joinUses, MEMORY } from '../../dependencies/index.ts';
import type { Work } from '../../experiments/index.ts';
import { peerOf, resultKeyOf } from '../../steps/index.ts';
import { hasKeys } from '../../stores/index.ts';
import type { Trial } from '../effects/effects.ts';
import { OBSTACLES, type Obstacle } from '../report/places.ts';
import { groupChoices, limitIn, shapeOfCall } from './choices.ts';
import { behaviourOf, canBeDriven, type Drive, driveWithMadeRows, widestOf } from './made-rows.ts';
import { answersDiffer } from './memory.ts';
import { type ChangedRead, changedReadsOf, hasMoved, isAggregate, readsCounter } from './moving-reads.ts';
import { prepareForOverlaps } from './profiling.ts';
import { actionsOf, type Profile, type Survey } from './survey.ts';

/** In real time, an operation whose background work takes longer, or which sends more statements, is slow. */
const SLOW_SETTLE_MS = 500;
const SLOW_STEP_COUNT = 16;
const MOST_REPEATED_BYTES = 4_000_000;
/** The real calls towards a limit. `most` is for calls that each delete or mark another row, which synthetic rows cannot stand for. */
const REPETITIONS = { most: 102, usual: 26, fewer: 12, few: 6, least: 2 };

/** `moving` are the reads whose answers move with each call. Without any, only a limit in memory can be met. */
function countRepetitions(survey: Survey, profile: Profile, solo: Trial, moving: readonly Pick<ChangedRead, 'isUnprotected'>[]): number {
  const { settleMs, paths, data } = profile;
  // If each call appends to one row, the work grows with the square of the count.
  const affordable = Math.max(2, Math.floor(Math.sqrt(MOST_REPEATED_BYTES / JSON.stringify(solo.outcome.changes).length)));
  const isSlow = survey.knowledge.isRealTime === true && (settleMs > SLOW_SETTLE_MS || (paths[0]?.length ?? 0) > SLOW_STEP_COUNT);
  const { usual, fewer, few, least } = REPETITIONS;
  if (survey.searchesBlindly || data.reads.includes(MEMORY)) return Math.min(affordable, isSlow ? fewer : usual);
  if (moving.some(({ isUnprotected }) => isUnprotected)) return Math.min(affordable, isSlow ? few : usual);
  // A protected limit may still lead to other steps, or race with another operation.
  return isSlow || (profile.isReader && moving.length === 0) ? least : Math.min(affordable, moving.length > 0 ? fewer : few);
}

/** With `hasOwnVariants`, each call makes other choices. */
function* repeat(survey: Survey, profile: Profile, count: number, hasOwnVariants: boolean): Work<Partial<Profile>> {
  const { operation, needs, isReader, data, paths } = profile;
  const actions = Array.from({ length: count }, (_, i) => ({ operation, variant: hasOwnVariants ? i : 0 }));
  const { outcome } = yield* survey.run({ ...survey.experimentOf([...actionsOf(needs), ...actions], []), endsAtLimit: true });
  const answers = outcome.prefixAnswers.slice(needs.length);
  const limit = limitIn(answers.map(shapeOfCall));
  const nextVariants = hasOwnVariants ? ([limit - 1, limit] as const) : ([0, 0] as const);
  const isThreshold = answers[limit]?.ok === true;
  const { outcomes, isRealTime } = survey.knowledge;
  // If the stored data does not explain the threshold, the process may count the calls, including those of earlier experiments.
  const mayCountInMemory = isThreshold && !hasOwnVariants && !isReader && !profile.accumulates;
  if (mayCountInMemory && isRealTime !== true && !outcomes.statefulOperations.has(operation)) {
    outcomes.statefulOperations.add(operation);
    return yield* repeat(survey, profile, count, false);
  }
  const nearLimit = limit < 0 ? null : { repetitions: actions.slice(0, limit - 1), nextVariants, isThreshold };
  if (isThreshold) {
    const call = survey.callOf({ operation, variant: nextVariants[1] }, 1);
    const beyond = yield* survey.runUnlessKnown(survey.experimentOf([...actionsOf(needs), ...actions.slice(0, limit)], [call]));
    survey.addPath(operation, beyond.outcome);
  }
  if (hasOwnVariants) return { nearLimit };
  const { ok = false, signatures = [] } = answers[1] ?? {};
  const steps = (paths[1] ?? []).filter(({ isBackground }) => !isBackground);
  const hasMemory = data.reads.includes(MEMORY);
  const isCached = isReader && ok && (signatures.length < steps.length || hasMemory);
  const savedSteps = steps.filter((step) => !signatures.includes(resultKeyOf(step)));
  return {
    nearLimit,
    // As a probe, a recorded request would run in states in which it was never sent.
    isCached: isCached && !survey.starts.isRecorded(operation),
    ...(isCached && !data.reads.map(peerOf).some(hasKeys) && { savedSteps }),
    ...(isReader && !profile.hasChoices && String(answers[0]?.requests) === String(answers[1]?.requests) && { isConstant: true }),
    hasEffect: profile.hasEffect || (hasMemory && answersDiffer(answers)),
  };
}

const runSecond = (survey: Survey, { operation, needs }: Profile, variant: number): Work<Trial> =>
  survey.runUnlessKnown(survey.experimentOf(actionsOf([...needs, operation]), [survey.callOf({ operation, variant }, 1)]));

const nameLimit = (reads: readonly ChangedRead[], obstacle: Obstacle): Partial<Profile> => ({
  unreachedLimit: { ...obstacle, reads: [...new Set([widestOf(reads), ...reads])] },
});

const distantLimit = (calls: number, times: number): Obstacle => ({
  reason: `it may guard a limit, which the data of ${plural(calls + times, 'request')} did not reach`,
  action: 'if there is such a limit, lower it in `setup` or `env`',
});

/** For an operation that each caller can use only once, as a booking of one of 50 seats. */
function* driveOnce(survey: Survey, profile: Profile, solo: Trial, reads: readonly ChangedRead[]): Work<Partial<Profile>> {
  const readsNumber = reads.some((read) => isAggregate(read) || readsCounter(read));
  if (reads.length === 0) return {};
  const rival = survey.rivalOf(profile.operation);
  const hasRival = behaviourOf(survey, yield* runSecond(survey, profile, rival)) === behaviourOf(survey, solo);
  const drive = { reads, before: [0], after: hasRival ? [0, rival] : [0], usual: solo, undoesCall: true };
  const { times, nearLimit, isRefused } = yield* driveWithMadeRows(survey, profile, drive);
  // If one made row gets the call refused, the read only looks for a duplicate, or the first call has taken the last place.
  if (nearLimit === null) return readsNumber && !isRefused ? nameLimit(reads, distantLimit(1, times)) : {};
  const obstacle = { ...OBSTACLES['one-user'], reason: `its limit is reached after ${times + 1} calls, but needs a second user` };
  const isOfOtherUser = ({ identity, trace }: Profile): boolean =>
    identity !== profile.identity &&
    trace.steps.some(({ signature }) => signature === widestOf(reads).step.signature) &&
    intersects(joinUses(trace.steps).writes, [widestOf(reads).data]);
  return { nearLimit, ...(!hasRival && ![...survey.profiles.values()].some(isOfOtherUser) && nameLimit(reads, obstacle)) };
}

/** Repeats the same request, then requests with other choices, and then makes rows. */
function* approachLimit(survey: Survey, profile: Profile, solo: Trial): Work<{ learnt: Partial<Profile>; count: number }> {
  const { isReader, hasChoices } = profile;
  const ofSolo = changedReadsOf(survey, solo);
  const unprotected = (reads: readonly ChangedRead[]) => reads.filter(({ isUnprotected }) => isUnprotected);
  let [learnt, count, worksTwice]: [Partial<Profile>, number, boolean] = [{ nearLimit: null }, 0, false];
  let drive: Drive | undefined;
  for (const variant of hasChoices && !isReader ? [0, 1] : [0]) {
    const second = ofSolo.length === 0 ? solo : yield* runSecond(survey, profile, variant);
    const moving = changedReadsOf(survey, second).filter((read) => hasMoved(read, solo));
    const own = countRepetitions(survey, profile, solo, moving);
    count = Math.max(count, own);
    if (own > REPETITIONS.least || isReader || profile.data.reads.includes(MEMORY))
      learnt = { ...learnt, ...(yield* repeat(survey, profile, own, variant > 0)) };
    if (learnt.nearLimit) return { learnt, count };
    // Other values may name another item, whose limit is another.
    if (variant === 0 || profile.rival === undefined)
      worksTwice ||= second.outcome.changes.length > 0 && behaviourOf(survey, second) === behaviourOf(survey, solo);
    if (unprotected(moving).length > 0 && second.outcome.answers[0]?.ok === solo.outcome.answers[0]?.ok)
      drive ??= { reads: unprotected(moving), before: [0, variant], after: [2 * variant, 3 * variant], usual: second, undoesCall: false };
    if (drive !== undefined && survey.starts.isRecorded(profile.operation)) break;
  }
  const needsCallers = !worksTwice && (drive === undefined || profile.rival !== undefined);
  const once = needsCallers ? yield* driveOnce(survey, profile, solo, unprotected(ofSolo).filter(canBeDriven)) : {};
  if (drive === undefined || once.nearLimit) return { learnt: { ...learnt, ...once }, count };
  // Another request to the same route has looked for this limit in vain.
  const kindOf = ({ operation }: Profile): string => survey.starts.optionsOf(operation)?.kind ?? operation;
  const others = [...survey.profiles.values()].filter((each) => each.operation !== profile.operation && kindOf(each) === kindOf(profile));
  const named = others.flatMap(({ unreachedLimit }) => unreachedLimit?.reads ?? []).map(({ step }) => step.signature);
  if (drive.reads.every(({ step }) => named.includes(step.signature))) return { learnt, count };
  const needsRealCalls = drive.reads.some(isAggregate) && !drive.reads.some(canBeDriven);
  if (needsRealCalls) count = count < REPETITIONS.usual ? REPETITIONS.usual : REPETITIONS.most;
  const { times, nearLimit } = needsRealCalls
    ? { times: 0, ...(yield* repeat(survey, profile, count, drive.before[1] === 1)) }
    : yield* driveWithMadeRows(survey, profile, drive);
  return { learnt: { ...learnt, ...(nearLimit ? { nearLimit } : nameLimit(drive.reads, distantLimit(count, times))) }, count };
}

export function* findLimits(survey: Survey, operation: string): Work<void> {
  yield* prepareForOverlaps(survey, operation);
  const profile = survey.profileOf(operation);
  if (profile.nearLimit !== undefined) return;
  const solo = yield* survey.runUnlessKnown(survey.soloAfter(profile.needs, operation));
  const { learnt, count } = yield* approachLimit(survey, profile, solo);
  // Another choice may have a limit that the first lacks.
  const ofChoices = profile.isReader ? count : Math.max(count, countRepetitions(survey, profile, solo, [{ isUnprotected: true }]));
  survey.update(operation, { ...learnt, ...(yield* groupChoices(survey, { ...profile, ...learnt }, solo, ofChoices)) });
}
