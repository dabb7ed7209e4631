/** The headline of a finding: its harm, and the circumstance unless that is the overlap which its name tells. */

import { type Answer, resultInWords } from '../../../experiments/index.ts';
import { faultOf } from '../../../faults/index.ts';
import { describeJob } from '../../../queues/index.ts';
import type { ServiceStep } from '../../../steps/index.ts';
import type { Difference } from '../../effects/difference.ts';
import { answerOf, operationOf, type Trial } from '../../effects/effects.ts';
import { leavesOf } from '../../effects/values.ts';
import type { WrongAnswer } from '../../judge/answers.ts';
import { cacheRaceOf } from '../../judge/cache-races.ts';
import { deadlockIn } from '../../judge/deadlocks.ts';
import { placeOf } from '../../judge/finding.ts';
import { type CallFailure, hasServerError, type Objection } from '../../judge/judge.ts';
import { lockFailureIn } from '../../judge/locked-database.ts';
import { callIdOf } from '../../judge/replays.ts';
import { harmToData } from './data-harm.ts';
import { valueInWords } from './field-words.ts';

const successesOf = ({ outcome }: Trial): readonly Answer[] => outcome.answers.filter(({ ok }) => ok);

/** Such as `2 calls of pay`, or `cancel and pay`. */
function callsInWords({ experiment }: Trial, answers: readonly Answer[]): string {
  const names = answers.map((answer) => operationOf(experiment, answer)).sort();
  return names.length > 1 && new Set(names).size === 1 ? `${names.length} calls of ${names[0]}` : names.join(' and ') || 'no call';
}

export const collisionWith = ({ outcome }: Trial, code: string): ServiceStep['collision'] =>
  outcome.steps.find(({ errorCode }) => errorCode === code)?.collision ?? null;

function errorInWords(trial: Trial, code: string): string {
  const collision = collisionWith(trial, code);
  return collision === null ? `error ${code}` : `${collision} (error ${code})`;
}

function harmOfFailure({ trial, order }: Objection, failure: CallFailure): string {
  const { experiment, outcome } = trial;
  const failed = outcome.answers.filter(({ ok }) => !ok);
  const describe = (answer: Answer): string => `${operationOf(experiment, answer)} gets ${resultInWords(answer)}`;
  if (failure.kind === 'fault') return failure.harm;
  if (failure.kind === 'all')
    return `${callsInWords(trial, failed)} ${failed.length === 1 ? 'fails' : failed.length === 2 ? 'both fail' : 'all fail'}`;
  if (failure.kind === 'a locked database' || failure.kind === 'a failed statement') {
    const error = failure.kind === 'a failed statement' ? errorInWords(trial, failure.errorCode) : '"database is locked"';
    const victim = failed.find(({ status }) => status === 500) ?? failed.find(({ id, status }) => answerOf(order, id)?.status !== status);
    return victim === undefined ? `a statement fails with ${error}, but no response status shows it` : `${describe(victim)} after ${error}`;
  }
  if (failure.kind === 'server-error') {
    // Either request of an operation may lose the race, so compare with the request that the serial run refused, if any.
    const { operation } = experiment.calls.find(({ id }) => id === failure.id) ?? {};
    const usual =
      order.outcome.answers.find((each) => !each.ok && operationOf(order.experiment, each) === operation) ?? answerOf(order, failure.id);
    const instead = usual?.status ? ` instead of ${resultInWords(usual).replace('status ', '')}` : '';
    const code = outcome.steps.find(({ errorCode }) => order.outcome.steps.every((step) => step.errorCode !== errorCode))?.errorCode;
    return describe(answerOf(trial, failure.id) as Answer) + instead + (code === undefined ? '' : ` after ${errorInWords(trial, code)}`);
  }
  const step = failure.kind === 'a deadlock' ? deadlockIn(outcome) : outcome.steps.find(({ collision }) => collision === failure.kind);
  const tables = [...(step?.writes ?? []), ...(step?.reads ?? [])].map((name) => name.slice(name.indexOf(' ') + 1));
  const table = tables.find((name) => name !== '*');
  const collision = `${failure.kind}${table === undefined ? '' : ` in ${table}`}`;
  const victim = failed.find(({ id, status }) => answerOf(order, id)?.status !== status);
  if (victim !== undefined) return `${describe(victim)} after ${collision}`;
  return `${collision} aborts a statement${step?.isBackground === true ? ' of background work' : ''}`;
}

function harmOfAnswer(trial: Trial, { id, difference, sharedPath, unstored }: WrongAnswer): string {
  const operation = trial.experiment.calls.find((call) => call.id === id)?.operation;
  if (unstored !== undefined)
    return `the ${unstored.path.slice(1) || 'value'} that ${operation} returns is not stored in ${unstored.place}`;
  if (sharedPath === undefined)
    return harmToData(difference, false) ?? `${operation} gets an answer that it never gets without the overlap`;
  const shared = leavesOf(answerOf(trial, id)?.body ?? null, '').get(sharedPath) ?? [];
  return `${operation} and another call get the same ${sharedPath.slice(1) || 'answer'}: ${valueInWords(shared)}`;
}

function harmOfResults(objection: Objection): string {
  const { trial, order } = objection;
  const [own, serial] = [successesOf(trial), successesOf(order)];
  const place = placeOf(objection) || 'the data';
  const failed = trial.outcome.answers.findLast(({ id, ok }) => !ok && answerOf(order, id)?.ok === true);
  if (own.length <= serial.length && failed !== undefined)
    return `${operationOf(trial.experiment, failed)} gets ${resultInWords(failed)}, but ${place} is as if it had succeeded`;
  const succeed = `${callsInWords(trial, own)} ${own.length > 1 ? 'succeed' : 'succeeds'}`;
  return `${succeed}, but ${place} shows the effect of ${serial.length === 0 ? 'none' : `only ${serial.length}`}`;
}

/** Describes an error that the serial run lacks. Developers know the error from their logs, so it is named before the wrong data. */
function errorOfOverlap(objection: Objection): string | null {
  const { trial, order } = objection;
  if (lockFailureIn(trial) !== undefined) return harmOfFailure(objection, { kind: 'a locked database' });
  const isNew = ({ errorCode, collision }: ServiceStep): boolean =>
    (errorCode !== undefined || collision !== null) &&
    !order.outcome.steps.some((step) => step.errorCode === errorCode && step.collision === collision);
  const failedSteps = trial.outcome.steps.filter(isNew);
  const collision = failedSteps.find((step) => step.collision !== null)?.collision;
  if (collision) return harmOfFailure(objection, { kind: collision });
  const failed = trial.outcome.answers.find((answer) => hasServerError(answer) && !order.outcome.answers.some(hasServerError));
  if (failed === undefined) return null;
  const errorCode = failedSteps[0]?.errorCode;
  return harmOfFailure(
    objection,
    errorCode ? { kind: 'a failed statement', statement: '', errorCode } : { kind: 'server-error', id: failed.id },
  );
}

/** Null unless the first difference between two replays is that a request succeeds in only one of them. */
function harmOfResult({ extra: [own], missing }: Difference): string | null {
  const usual = own && callIdOf(own) !== undefined ? missing.find((line) => callIdOf(line) === callIdOf(own)) : undefined;
  const [result, usualResult] = [own?.fact.value.result, usual?.fact.value.result];
  if (usual === undefined || result === usualResult) return null;
  return `${usual.fact.place} ${result === 'success' ? 'succeeds instead of getting' : `gets ${result} instead of`} ${usualResult}`;
}

function harmOfEffects(objection: Objection & { readonly kind: 'effects' }): string {
  const { trial, order, difference } = objection;
  const { schedule, calls } = trial.experiment;
  const { answers } = trial.outcome;
  const successes = successesOf(trial);
  const isOverlap = calls.length > 1 && (schedule.kind === 'overlap' || schedule.kind === 'together');
  const harm = harmOfResult(difference) ?? harmToData(difference, isOverlap && successes.length === calls.length) ?? 'the data differs';
  const error = isOverlap ? errorOfOverlap(objection) : null;
  if (error !== null) return `${error}, and ${harmToData(difference, false) ?? harm}`;
  const last = answers.at(-1);
  if (answers.length > calls.length && last?.ok === false) return `${harm}, and the retry gets ${resultInWords(last)}`;
  const hasSurplus = isOverlap && successes.length > Math.max(1, successesOf(order).length);
  return hasSurplus
    ? `${harm}; ${successes.length === 2 ? 'both' : successes.length} requests succeed instead of ${successesOf(order).length || 'none'}`
    : harm;
}

function circumstanceOf({ experiment: { calls }, outcome: { hit, steps } }: Trial): string | null {
  const operation = calls[0]?.operation;
  if (calls.length > 1) return null;
  const queued = steps.findLast(({ queues, isDuringHold }) => queues && !isDuringHold)?.queues;
  if (queued !== undefined) return `${describeJob(queued.name)} starts before ${hit?.step.job?.name ?? operation} has stored its data`;
  return hit?.step.isBackground === true
    ? `the background work of a single ${operation} is delayed`
    : `background work overtakes a single request of ${operation}`;
}

function damageOf(objection: Objection): string {
  switch (objection.kind) {
    case 'effects':
      return harmOfEffects(objection);
    case 'results':
      return harmOfResults(objection);
    case 'answer':
      return harmOfAnswer(objection.trial, objection.wrong);
    case 'error':
      return harmOfFailure(objection, objection.failure);
  }
}

const CACHE_RACES = {
  'early-clear': 'the key is refilled after it is cleared and before the commit',
  'late-fill': 'the key is filled after the commit with a value that was read before it',
} as const;

export function harmOf(objection: Objection): string {
  const cacheRace = cacheRaceOf(objection);
  const circumstance =
    faultOf(objection.trial.experiment)?.circumstance(objection.trial) ??
    (cacheRace && CACHE_RACES[cacheRace.name]) ??
    circumstanceOf(objection.trial);
  return damageOf(objection) + (circumstance === null ? '' : `, when ${circumstance}`) + (objection.remark ?? '');
}
