/** Decides whether two conflicts have one cause. A cause with a cycle is one read in the code, whichever operations reach it. */

import { faultOf, interruptedJobOf } from '../../faults/index.ts';
import { cacheRaceOf } from '../judge/cache-races.ts';
import { repeatedLinesOf } from '../judge/excuses/repeated-effects.ts';
import { blamedPollOf } from '../judge/excuses/server-errors.ts';
import { labelOfExperiment, nameOf, placeOf } from '../judge/finding.ts';
import type { Objection } from '../judge/judge.ts';
import type { Survey } from '../survey/survey.ts';
import { statementOf } from '../terms/statements.ts';
import { areOnSameLine, positionOf, staleOperationOf } from './code-sites.ts';
import type { Conflict } from './conflicts.ts';
import type { Suspect } from './suspects.ts';

export const isOfAnswers = ({ kind }: Objection): boolean => kind === 'answer' || kind === 'error';

/** Overlaps, interruptions, expired leases and repetitions have different causes, even at the same statement. */
function familyOf(objection: Objection): string {
  const { trial } = objection;
  const job = interruptedJobOf(trial.experiment);
  const fault = faultOf(trial.experiment);
  if (fault?.effect === 'interrupts' && trial.outcome.stall === 'resumed') return fault.name;
  // What a request leaves undone, what a job leaves undone, and what a job repeats need different fixes.
  if (job !== undefined) return `job ${job} ${repeatsEffect(objection)}`;
  return fault?.findingKind ?? fault?.name ?? cacheRaceOf(objection)?.name ?? 'overlap';
}

const comesFromFailedStep = ({ trial }: Objection): boolean =>
  trial.outcome.stall === 'gave-up' ? faultOf(trial.experiment) !== undefined : faultOf(trial.experiment)?.needs.ability === 'fail';

const repeatsEffect = (objection: Objection): boolean => objection.kind === 'effects' && repeatedLinesOf(objection.difference).length > 0;

/** Whether both are the same cycle with the two calls swapped. */
const areMirrored = ({ positions }: Suspect, { positions: [read, rival, from, to] }: Suspect): boolean =>
  positions.join('\n') === [from, to, read, rival].join('\n');

/**
 * Cycles are equal if they are mirrored, or have the same read and write. Exception: if the known read guards its write (`isCheck`), the
 * new cycle's read must guard it too.
 */
export const areEqual = (known: Suspect, cycle: Suspect): boolean =>
  (known.positions[0] === cycle.positions[0] && known.positions[3] === cycle.positions[3] && (cycle.isCheck || !known.isCheck)) ||
  areMirrored(known, cycle);

const isDamagingRead = ({ opening, hasDamage, isCheck }: Suspect): boolean => opening.kind === 'rw' && (hasDamage || isCheck);

/** Whether the cycles of both conflicts begin at the same read in the code. */
export function haveSameRead({ starts }: Survey, known: Conflict, conflict: Conflict): boolean {
  const [a, b] = [known.cycle, conflict.cycle];
  if (a === undefined || b === undefined || statementOf(a.opening.from.step) !== statementOf(b.opening.from.step)) return false;
  if (positionOf(known) === positionOf(conflict)) return true;
  const [operation = '', otherOperation = ''] = [known, conflict].map(staleOperationOf);
  const hasSameWrite = statementOf(a.closing.to.step) === statementOf(b.closing.to.step);
  const hasSameDamage = conflict.damage.some((name) => known.damage.includes(name));
  const isSameRoute = (starts.optionsOf(operation)?.kind ?? operation) === (starts.optionsOf(otherOperation)?.kind ?? otherOperation);
  // The same line is not enough: a shared helper may load a row for unrelated writes.
  const isSameLine = areOnSameLine(known.site, conflict.site);
  if (isSameLine !== undefined) return isSameLine && (hasSameWrite || hasSameDamage);
  // Without source lines, shared code is recognized by the statements between the read and the write.
  const hasSameResult = hasSameDamage || b.closing.to.step.collision !== null;
  return hasSameWrite && (isSameRoute || (a.window === b.window && hasSameResult));
}

/** Whether two repeated events of one recorded route damage the same data. */
function isSameHandler({ starts }: Survey, ...objections: readonly [Objection, Objection]): boolean {
  const [a, b] = objections.map(({ trial: { experiment } }) => starts.optionsOf(labelOfExperiment(experiment))?.kind);
  const isRepeated = faultOf(objections[0].trial.experiment)?.effect === 'repeats';
  return isRepeated && a !== undefined && a === b && placeOf(objections[0]) === placeOf(objections[1]);
}

/** Whether one request fails under the same disturbance, such as a lagging replica, both in the whole replay and alone. */
function failsInBoth(inReplay: Objection, alone: Objection): boolean {
  const [first, second] = [inReplay, alone].map(({ trial }) => faultOf(trial.experiment));
  const isSameDisturbance = first?.effect === 'replays' && first.needs.ability === second?.needs.ability;
  return isSameDisturbance && isOfAnswers(alone) && placeOf(inReplay) === labelOfExperiment(alone.trial.experiment);
}

/** The code that a fix changes: the writer that clears too early, or the statement that fills too late. */
function culpritOfCacheRace(objection: Objection): string | undefined {
  const race = cacheRaceOf(objection);
  return race?.name === 'early-clear' ? race.clear.operation : race && statementOf(race.fill);
}

/** Whether `conflict` has the same cause as `known`. `knownDamage` is everything that cause has damaged so far. */
export function explains(survey: Survey, known: Conflict, knownDamage: ReadonlySet<string>, conflict: Conflict): boolean {
  const [first, { objection, cycle, interrupted, damage }] = [known.objection, conflict];
  if (failsInBoth(first, objection)) return true;
  // Wrong data joins a wrong answer or an error only if both have the same damage, as can happen with a deadlock.
  const hasSameDamage = damage.some((name) => knownDamage.has(name));
  if (familyOf(first) !== familyOf(objection) || (isOfAnswers(first) && !isOfAnswers(objection) && !hasSameDamage)) return false;
  if (faultOf(first.trial.experiment)?.hasOneCause) return true;
  if ((faultOf(first.trial.experiment)?.effect ?? 'interrupts') !== 'interrupts')
    return nameOf(first) === nameOf(objection) || isSameHandler(survey, first, objection);
  if (cacheRaceOf(first) !== undefined) return culpritOfCacheRace(first) === culpritOfCacheRace(objection);
  // Work that is lost after a kill must not hide work that a retry repeats.
  if (comesFromFailedStep(objection) && !repeatsEffect(first) && interruptedJobOf(first.trial.experiment) === undefined) return false;
  const isSamePair = labelOfExperiment(first.trial.experiment) === labelOfExperiment(objection.trial.experiment);
  const addsNothing = damage.every((name) => knownDamage.has(name));
  if (known.cycle !== undefined && cycle !== undefined) {
    // Two unsynchronized requests do the same damage at many holds, each with a slightly different cycle.
    const isVariant = areMirrored(known.cycle, cycle) || (addsNothing && !(isDamagingRead(known.cycle) && isDamagingRead(cycle)));
    return haveSameRead(survey, known, conflict) || (isSamePair && isVariant);
  }
  const hasSameStep = interrupted !== undefined && interrupted.signature === known.interrupted?.signature;
  const isDeadlock = damage.some((name) => /^(deadlock|locked) /.test(name));
  if (!isSamePair && staleOperationOf(known) !== staleOperationOf(conflict))
    return (
      hasSameDamage &&
      (hasSameStep || isDeadlock || interruptedJobOf(objection.trial.experiment) !== undefined || blamedPollOf(objection) !== undefined)
    );
  const hasNoCycles = known.cycle === undefined && cycle === undefined;
  return hasSameDamage || hasSameStep || (!isDeadlock && hasNoCycles && nameOf(first) === nameOf(objection));
}
