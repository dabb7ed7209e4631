/** Describes an objection as a bug report would: what was expected, what happened, and the rows that differ. */

import { groupBy } from '../../../base/core/index.ts';
import { type Answer, type Experiment, isWholeRun, resultInWords, type Timing } from '../../experiments/index.ts';
import { type FaultWords, faultOf } from '../../faults/index.ts';
import { contrast } from '../effects/difference-words.ts';
import { answerOf, operationOf, type Trial } from '../effects/effects.ts';
import { leavesOf } from '../effects/values.ts';
import { deadlockIn } from '../judge/deadlocks.ts';
import { placeOf } from '../judge/finding.ts';
import type { Objection } from '../judge/judge.ts';
import { lockFailureIn } from '../judge/locked-database.ts';
import { discrepancyLines } from './harm/discrepancy-lines.ts';
import { describeVariations } from './variation-words.ts';

export interface Description {
  readonly summary: string;
  readonly details: readonly string[];
}

const resultOf = (answer: Answer): string => (answer.status === null ? String(answer.error) : resultInWords(answer).replace('status ', ''));

function resultsOf({ experiment, outcome: { answers } }: Trial, firstResult?: string): string {
  const results = answers.map((answer, i) => `${operationOf(experiment, answer)} ${(i === 0 && firstResult) || resultOf(answer)}`);
  return results.join(', ') || 'no request';
}

function prefixInWords({ prefix, start }: Experiment): readonly string[] {
  const counts = [...groupBy(prefix, ({ operation }) => operation)].map(([name, { length }]) =>
    length > 1 ? `${name} (${length} times)` : name,
  );
  const without = start === undefined || start.without.length === 0 ? '' : ` (without ${start.without.join(', ')})`;
  const parts = [
    ...(start === undefined ? [] : [`the recording${start.before === null ? '' : ` up to ${start.before}`}${without}`]),
    ...counts,
  ];
  const made = prefix.flatMap(({ operation, extrapolation }) => {
    if (extrapolation === undefined) return [];
    const { tables, times, undoesCall } = extrapolation;
    const how = `${undoesCall ? `undid that ${operation}, and ` : ''}changed ${tables.map(({ table }) => table).join(', ')}`;
    return `To reach the limit quickly, Lightcone ${how} as ${times} more requests of ${operation} would.`;
  });
  return parts.length === 0 ? [] : [`Sent beforehand: ${parts.join(', then ')}.`, ...made];
}

function orderInWords({ experiment: { calls, schedule }, outcome }: Trial): string {
  const [first, ...others] = calls.map(({ operation }) => operation);
  const where = new Set(calls.map(({ instance }) => instance)).size > 1 ? 'on another instance' : 'on the same instance';
  const step = outcome.hit?.step.text;
  const flow = calls[0]?.variation?.flow?.join(', ');
  if (flow !== undefined)
    return `One client sends ${flow}. A second client sends ${flow} and ${first}. Then the first client sends ${first}.`;
  if (schedule.kind === 'overlap') {
    const waits = schedule.leadMs > 0 ? `waits ${(outcome.heldMs / 1000).toFixed(1)} s` : 'waits';
    const who = outcome.hit?.step.isBackground === true ? `The background work of ${first}` : first;
    if (others.length === 0)
      return `${who} ${waits} ${schedule.hold.aim.isBefore === true ? 'before' : 'for the answer to'} ${step}, while the workers go on.`;
    const rivals = others.map((operation) => (operation === first ? `another ${operation}` : operation));
    return `${who} ${waits} for ${outcome.hit?.step.awaitsCommit ? 'the commit of' : 'the answer to'} ${step}, while ${rivals.join(' and then ')} ${others.length > 1 ? 'run' : 'runs'} ${where}.`;
  }
  if (schedule.kind === 'together' && schedule.slowRows) return `${first} runs ${step} while ${others[0]} writes the same rows.`;
  return `${[first, ...others].join(' and ')} begin together.`;
}

function headline(objection: Objection, [serially, actually]: readonly [string, string]): string {
  const { trial, order } = objection;
  const fault = faultOf(trial.experiment);
  if (objection.kind === 'error') {
    const { kind } = objection.failure;
    if (objection.failure.kind === 'fault') return `${serially}: it succeeds; ${actually}: ${objection.failure.summary}`;
    if (objection.failure.kind === 'server-error') {
      const failed = answerOf(trial, objection.failure.id) as Answer;
      const usual = answerOf(order, failed.id);
      return `${serially}: ${operationOf(trial.experiment, failed)} gets ${usual ? resultOf(usual) : 'no server error'}; ${actually}: ${resultOf(failed)}`;
    }
    if (kind === 'a failed statement')
      return `${serially}: no error; ${actually}: ${objection.failure.statement} fails with ${objection.failure.errorCode}`;
    if (kind === 'a locked database')
      return `${serially}: no call finds the database locked; ${actually}: one fails with ${lockFailureIn(trial)?.victim.errorCode}`;
    const hasFailure = trial.outcome.answers.some(({ ok }) => !ok) && order.outcome.answers.every(({ ok }) => ok);
    if (kind === 'a deadlock' && !hasFailure) {
      const victim = deadlockIn(trial.outcome);
      return `${serially}: no deadlock; ${actually}: a deadlock ends ${victim?.text}${victim?.isBackground ? ' in background work' : ''}`;
    }
    const failure = kind === 'all' ? 'all fail' : `one fails after ${kind}`;
    return `${serially}: all succeed; ${actually}: ${failure}`;
  }
  if (objection.kind === 'answer') {
    const { id, difference, sharedPath, unstored } = objection.wrong;
    const operation = trial.experiment.calls.find((call) => call.id === id)?.operation;
    if (unstored !== undefined)
      return `${serially}: the ${unstored.path.slice(1) || 'value'} that ${operation} gets is stored in ${unstored.place}; ${actually}: it is not`;
    const shared = leavesOf(answerOf(trial, id)?.body ?? null, '').get(sharedPath ?? '');
    const { serial, own } =
      sharedPath === undefined
        ? contrast(difference)
        : { serial: `each ${operation} gets its own ${sharedPath.slice(1) || 'answer'}`, own: `two get ${shared}` };
    return `${serially}: ${serial}; ${actually}: ${own}`;
  }
  const last = trial.outcome.answers.at(-1);
  const stuck = fault?.effect === 'interrupts' && last?.ok === false ? `, and the retry still gets ${resultOf(last)}` : '';
  const [successes, serialSuccesses] = [trial, order].map(({ outcome }) => outcome.answers.filter(({ ok }) => ok).length) as [
    number,
    number,
  ];
  if (objection.kind === 'effects') {
    const surplus = !fault && successes > serialSuccesses ? `, and ${successes} calls succeed instead of ${serialSuccesses}` : '';
    const { serial, own } = contrast(objection.difference);
    return `${serially}: ${serial}; ${actually}: ${own}${stuck}${surplus}`;
  }
  const place = placeOf(objection);
  if (stuck !== '') return `${serially}: it succeeds; ${actually}: it fails${stuck}`;
  const same = place === '' ? '' : `, with the same effect on ${place}`;
  return `${serially}: ${serialSuccesses} acknowledged; ${actually}: ${successes === serialSuccesses ? 'another one' : successes}${same}`;
}

function describeOverlap(trial: Trial): FaultWords {
  const reference = trial.experiment.calls.length === 1 ? 'an undisturbed call' : 'one call after the other';
  return { sides: ['one after the other', 'overlapping'], reference, events: [orderInWords(trial)] };
}

export function describe(objection: Objection, timing: Timing): Description {
  const { trial, order } = objection;
  const fault = faultOf(trial.experiment);
  const words = fault?.describe(trial, order.experiment.schedule, timing) ?? describeOverlap(trial);
  const difference = objection.kind === 'answer' ? objection.wrong.difference : objection.kind === 'error' ? null : objection.difference;
  const [usually, actually] = trial.experiment.calls.length === 1 && !fault ? ['undisturbed', 'delayed'] : words.sides;
  const [own, serial] = [resultsOf(trial, words.firstResult), resultsOf(order)];
  const victim = deadlockIn(trial.outcome);
  const ofCalls = [
    ...describeVariations(trial.experiment),
    ...(victim === undefined ? [] : [`The database reports a deadlock, and ends ${victim.text}.`]),
    ...(own === serial ? [`Answers, in both runs: ${own}`] : [`Answers, ${usually}: ${serial}`, `Answers, ${actually}: ${own}`]),
  ];
  const compared = difference === null ? [] : discrepancyLines(`Compared with ${words.reference}:`, difference);
  const details = [...compared, ...prefixInWords(trial.experiment), ...words.events].concat(
    words.answers ?? (isWholeRun(trial.experiment) ? [] : ofCalls),
  );
  return { summary: headline(objection, words.sides), details };
}
