/** Describes an objection as a bug report would: what was expected, what happened, and the rows that differ. */

import { plural } from '../../../report/index.ts';
import type { Json } from '../../databases/contents.ts';
import { type Answer, type Experiment, LAG_MS, type SerialSchedule, STALL_MS } from '../../run/experiments/experiment.ts';
import { oneLine } from '../../traffic/exchange.ts';
import { groupBy } from '../../traffic/group-by.ts';
import { SEND_MAIL } from '../../traffic/requests.ts';
import type { FindingKind } from '../finding.ts';
import { answerOf } from './answers.ts';
import type { Difference, Line } from './effects/difference.ts';
import { operationOf, type Trial } from './effects/effects.ts';
import type { Fact } from './effects/facts.ts';
import { leavesOf } from './effects/values.ts';
import type { Objection } from './judge.ts';

export interface Description {
  readonly kind: FindingKind;
  /** The table, key or host that differs. Empty if only answers do. */
  readonly place: string;
  readonly summary: string;
  readonly details: readonly string[];
}

const MOST_LINES = 6;
const MOST_FIELDS = 3;
const LONGEST_ROW = 200;
const LONGEST_VALUE = 60;
/** What a reader cares about most comes first. */
const ORDER: readonly Fact['kind'][] = ['called', 'inserted', 'updated', 'deleted', 'remembered', 'read'];

const LOG_TABLE = /history|audit|(^|_)logs?$/i;

const show = (value: Json | undefined, most: number): string => oneLine(JSON.stringify(value ?? null), most);

function rowInWords({ kind, store, title, value, keyColumns }: Fact): string {
  if (kind === 'called') return `${title} ${value.body === '' ? '' : show(value.body, LONGEST_ROW)}`.trim();
  if (kind === 'read') return `a later ${title} gets ${value.status} ${show(value.body, LONGEST_ROW)}`;
  if (store === 'redis' || store === 'stub')
    return `${title} ${kind === 'deleted' ? 'is deleted' : `= ${show(value.value ?? value, LONGEST_ROW)}`}`;
  const shown =
    kind === 'deleted' && keyColumns.length > 0 ? Object.fromEntries(keyColumns.map((name) => [name, value[name] ?? null])) : value;
  return `${title}: ${kind} ${show(shown, LONGEST_ROW)}`;
}

function countInWords({ kind, store, place, title }: Fact, count: number): string {
  if (title === SEND_MAIL) return `${plural(count, 'mail')} sent`;
  if (kind === 'called') return `${plural(count, 'call')} of ${title}`;
  const noun = store === 'redis' ? 'key' : store === 'mongodb' ? 'document' : 'row';
  return `${plural(count, noun)} ${kind === 'inserted' ? 'added to' : kind === 'deleted' ? 'deleted from' : 'changed in'} ${place}`;
}

const differingPaths = (a: Line, b: Line): readonly string[] =>
  [...new Set([...a.leaves.keys(), ...b.leaves.keys()])].filter((path) => a.leaves.get(path) !== b.leaves.get(path));

function fieldsInWords({ fact }: Line, paths: readonly string[]): string {
  const leaves = leavesOf(fact.value, fact.scope);
  const nameOf = (path: string): string => path.slice(fact.scope.length + 1).replace(/^(value|body)(\.|$)/, '');
  const field = (path: string): string =>
    `${nameOf(path) === '' ? '' : `${nameOf(path)} = `}${oneLine(leaves.get(path)?.join(', ') ?? 'nothing', LONGEST_VALUE)}`;
  const present = paths.filter((path) => leaves.has(path));
  return (present.length > 0 ? present : paths).slice(0, MOST_FIELDS).map(field).join(', ');
}

function subjectOf({ kind, store, title }: Fact): string {
  if (title === SEND_MAIL) return 'a mail has';
  if (kind === 'called' || store === 'answer') return `${title} gets`;
  return kind === 'read' ? `a later ${title} gets` : `${title} has`;
}

/** What a further update has stored. A count alone does not say that. */
function changeInWords(line: Line | undefined): string {
  if (line?.fact.kind !== 'updated') return '';
  const before = leavesOf(line.fact.before, line.fact.scope);
  const paths = [...leavesOf(line.fact.value, line.fact.scope)].flatMap(([path, texts]) =>
    String(before.get(path)) === String(texts) ? [] : path,
  );
  return paths.length === 0 ? '' : ` (${fieldsInWords(line, paths)})`;
}

/** The place that differs, and what it holds in the serial run and in the experiment. */
function contrast({ extra, missing, actual, expected }: Difference): {
  readonly place: string;
  readonly serial: string;
  readonly own: string;
} {
  const rankOf = ({ fact }: Line): number => ORDER.indexOf(fact.kind) + (LOG_TABLE.test(fact.place) ? ORDER.length : 0);
  const [{ fact }] = [...extra, ...missing].sort((a, b) => rankOf(a) - rankOf(b) || (a.fact.place < b.fact.place ? -1 : 1)) as [Line];
  const isAlike = ({ fact: other }: Line): boolean =>
    other.place === fact.place && other.kind === fact.kind && (fact.kind !== 'called' || other.title === fact.title);
  const [count, serialCount] = [actual, expected].map((lines) => lines.filter(isAlike).length) as [number, number];
  const own = extra.find(isAlike);
  const [nearest] =
    own === undefined ? [] : missing.filter(isAlike).sort((a, b) => differingPaths(own, a).length - differingPaths(own, b).length);
  if (count !== serialCount || own === undefined || nearest === undefined)
    return { place: fact.place, serial: countInWords(fact, serialCount), own: count + changeInWords(own) };
  const paths = differingPaths(own, nearest);
  if (paths.length === 0) return { place: fact.place, serial: `${subjectOf(fact)} the same values`, own: 'they are grouped otherwise' };
  return { place: fact.place, serial: `${subjectOf(nearest.fact)} ${fieldsInWords(nearest, paths)}`, own: fieldsInWords(own, paths) };
}

const hasLag = ({ experiment: { schedule } }: Trial): boolean => schedule.kind === 'retry' && schedule.fault === 'lag';
const resultOf = ({ status, error }: Answer): string => String(status ?? error);
const resultsOf = ({ experiment, outcome }: Trial): string =>
  outcome.answers.map((answer) => `${operationOf(experiment, answer)} ${resultOf(answer)}`).join(', ') || 'no request';

function prefixInWords({ prefix }: Experiment): readonly string[] {
  const counts = [...groupBy(prefix, ({ operation }) => operation)].map(([name, { length }]) =>
    length > 1 ? `${name} (${length} times)` : name,
  );
  return counts.length === 0 ? [] : [`First: ${counts.join(', ')}.`];
}

function scheduleInWords({ experiment: { calls, schedule }, outcome }: Trial): string {
  const [first, ...others] = calls.map(({ operation }) => operation);
  const where = new Set(calls.map(({ instance }) => instance)).size > 1 ? 'on another instance' : 'on the same instance';
  const step = outcome.hit?.step.text;
  if (schedule.kind === 'overlap') {
    const waits = schedule.leadMs > 0 ? `waits ${(outcome.heldMs / 1000).toFixed(1)} s` : 'waits';
    const who = outcome.hit?.step.isBackground === true ? `The background work of ${first}` : first;
    if (others.length === 0)
      return `${who} ${waits} ${schedule.hold.aim.isBefore === true ? 'before' : 'for the answer to'} ${step}, while the workers go on.`;
    return `${who} ${waits} for the answer to ${step}, while ${others.join(' and then ')} ${others.length > 1 ? 'run' : 'runs'} ${where}.`;
  }
  if (schedule.kind !== 'retry') return `${[first, ...others].join(' and ')} begin together.`;
  if (schedule.fault === 'lag') return `The replicas lag by ${LAG_MS} ms, and are read before they have ${step}.`;
  const fault = { kill: 'the process is killed', reset: 'its answer is lost', stall: `its answer takes ${STALL_MS / 1000} s` }[
    schedule.fault
  ];
  return `After ${step}, ${fault}.${outcome.answers.length > 1 ? ' The client tries again.' : ''}`;
}

function linesInWords(title: string, lines: readonly Line[]): readonly string[] {
  const shown = lines.slice(0, MOST_LINES).map(({ fact }) => `  ${rowInWords(fact)}`);
  return lines.length === 0 ? [] : [title, ...shown, ...(lines.length > MOST_LINES ? [`  and ${lines.length - MOST_LINES} more`] : [])];
}

function headline(objection: Objection, [serially, actually]: readonly [string, string]): Omit<Description, 'details'> {
  const { trial, order } = objection;
  const isRetry = trial.experiment.schedule.kind === 'retry';
  if (objection.kind === 'error' && hasLag(trial)) {
    const failed = trial.outcome.answers[0] as Answer;
    const summary = `${serially}: it succeeds; ${actually}: ${objection.failure} ${show(failed.body, LONGEST_ROW)}`;
    return { kind: 'error', place: '', summary };
  }
  if (objection.kind === 'error')
    return {
      kind: 'error',
      place: '',
      summary: `${serially}: all succeed; ${actually}: ${objection.failure}`,
    };
  if (objection.kind === 'answer') {
    const { id, difference, sharedPath } = objection.wrong;
    const operation = trial.experiment.calls.find((call) => call.id === id)?.operation;
    const shared = leavesOf(answerOf(trial, id)?.body ?? null, '').get(sharedPath ?? '');
    const { serial, own } =
      sharedPath === undefined
        ? contrast(difference)
        : { serial: `each ${operation} gets its own ${sharedPath.slice(1) || 'answer'}`, own: `two get ${shared}` };
    return { kind: 'answer', place: '', summary: `${serially}: ${serial}; ${actually}: ${own}` };
  }
  const kind = isRetry && !hasLag(trial) ? 'retry' : 'race';
  const last = trial.outcome.answers.at(-1);
  const stuck = isRetry && last?.ok === false ? `, and the retry still gets ${resultOf(last)}` : '';
  const [successes, serialSuccesses] = [trial, order].map(({ outcome }) => outcome.answers.filter(({ ok }) => ok).length) as [
    number,
    number,
  ];
  if (objection.kind === 'effects') {
    const surplus = !isRetry && successes > serialSuccesses ? `, and ${successes} calls succeed instead of ${serialSuccesses}` : '';
    const { place, serial, own } = contrast(objection.difference);
    return { kind, place, summary: `${serially}: ${serial}; ${actually}: ${own}${stuck}${surplus}` };
  }
  const [place = ''] = objection.difference.actual.map(({ fact }) => fact.place).sort();
  if (stuck !== '') return { kind, place, summary: `${serially}: it succeeds; ${actually}: it fails${stuck}` };
  const same = place === '' ? '' : `, with the same effect on ${place}`;
  return {
    kind,
    place,
    summary: `${serially}: ${serialSuccesses} acknowledged; ${actually}: ${successes === serialSuccesses ? 'another one' : successes}${same}`,
  };
}

export function describe(objection: Objection): Description {
  const { trial, order } = objection;
  const isRetry = trial.experiment.schedule.kind === 'retry';
  const losesRequest = (order.experiment.schedule as SerialSchedule).turns.some(({ loses }) => loses !== undefined);
  const sides = isRetry
    ? ([losesRequest ? 'sent twice' : 'undisturbed', hasLag(trial) ? 'with replication lag' : 'interrupted'] as const)
    : (['one after the other', 'overlapping'] as const);
  const { extra = [], missing = [] } = 'difference' in objection ? objection.difference : {};
  const bodies =
    objection.kind === 'answer'
      ? ([order, trial] as const).map((each) => ` ${show(answerOf(each, objection.wrong.id)?.body, LONGEST_ROW)}`)
      : ['', ''];
  const details = [
    ...prefixInWords(trial.experiment),
    scheduleInWords(trial),
    `Answers, ${sides[0]}: ${resultsOf(order)}${bodies[0]}`,
    `Answers, ${sides[1]}: ${resultsOf(trial)}${bodies[1]}`,
    ...linesInWords(`Only ${sides[0]}:`, missing),
    ...linesInWords(`Only ${sides[1]}:`, extra),
  ];
  return { ...headline(objection, sides), details };
}
