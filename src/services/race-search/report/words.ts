/** The details of a finding: the rows that differ, the order of the requests, and their answers. */

import { groupBy } from '../../../base/core/index.ts';
import { type Answer, type Experiment, resultInWords, type Timing } from '../../experiments/index.ts';
import { type FaultWords, faultOf } from '../../faults/index.ts';
import { operationOf, type Trial } from '../effects/effects.ts';
import { deadlockIn } from '../judge/deadlocks.ts';
import type { Objection } from '../judge/judge.ts';
import { discrepancyLines } from './harm/discrepancy-lines.ts';
import { describeVariations } from './variation-words.ts';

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

function describeOverlap(trial: Trial): FaultWords {
  const reference = trial.experiment.calls.length === 1 ? 'an undisturbed call' : 'one call after the other';
  return { sides: ['one after the other', 'overlapping'], reference, events: [orderInWords(trial)] };
}

export function detailsOf(objection: Objection, timing: Timing): readonly string[] {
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
  return [...compared, ...prefixInWords(trial.experiment), ...words.events].concat(words.answers ?? ofCalls);
}
