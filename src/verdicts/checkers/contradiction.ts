/** Why a minimal set of operations cannot all be true, in words: one line an operation, the contradiction last. */
import type { Value } from '../../base/core/index.ts';
import { NEVER } from '../trace/index.ts';
import { CAS, observes, READ, WRITE } from './model.ts';
import type { Part } from './part.ts';
import type { WindowCounterexample } from './register-window.ts';
import type { WrongAnswer } from './sequential-start.ts';
import { showValue, type Teller } from './story.ts';

export interface Told {
  /** The contradiction in one sentence. */
  readonly sentence: string;
  readonly story: readonly string[];
}

/**
 * `members` are indices of `part` whose weakening would remove the contradiction. `start`: the value with which there is none, if it was
 * there from the start.
 */
export function tellContradiction(teller: Teller, part: Part, members: readonly number[], minimal: boolean, start?: Value): Told {
  const rows = members.map((index) => part.row[index] as number).sort((x, y) => x - y);
  const sentence = part.machine.registers ? registerSentence(teller, part, members) : null;
  const last = `${sentence ?? generalSentence(teller, part, members)}${start === undefined ? '' : fromTheStart(start)}`;
  const lines = rows.map((row) => teller.line(row));
  const note = minimal ? [] : ['(this set may not be minimal: the budget ended before every operation was tried)'];
  const rests = rows.some((row) => teller.isFailedComparison(row)) ? ['(this assumes that a failed cas read a different value)'] : [];
  return { sentence: last, story: [...lines, ...note, ...rests, last] };
}

/** The operations after `anchor` contradict the value that it left. */
export function tellWindow(teller: Teller, { anchor, rows }: WindowCounterexample): Told {
  const [only] = rows;
  const actions = [anchor, ...rows].map((row) => `${teller.process(row)} ${teller.action(row)}`);
  const sentence =
    only !== undefined && rows.length === 1
      ? `${teller.tooLate(only, anchor)}, and no operation in between explains it`
      : `no order that keeps real time explains ${actions.join('; ')}, whatever happened in between`;
  const rests = rows.some((row) => teller.isFailedComparison(row)) ? ['(this assumes that a failed cas read a different value)'] : [];
  return { sentence, story: [...[anchor, ...rows].map((row) => teller.line(row)), ...rests, sentence] };
}

/** The first wrong answer of operations that ran one after the other. */
export function tellWrongAnswer(teller: Teller, part: Part, { index, state }: WrongAnswer): Told {
  const row = part.row[index] as number;
  const before = index === 1 ? 'the operation before it' : `the ${index} operations before it, which ran one after the other,`;
  const start = index === 0 ? 'it is the first operation, and the state at the start' : `the state after ${before}`;
  const held = state === undefined ? 'does not allow that' : `is ${showValue(state)}`;
  const sentence = `${teller.server(row)} ${teller.action(row)} at ${teller.begin(row)}, but ${start} ${held}`;
  return { sentence, story: [teller.line(row), sentence] };
}

/** Operations that are told before the one at which a search got stuck. */
const TOLD_BEFORE = 8;

/** Where no small set is known: the operation that completed at `at`, which no order of all until then explains, after the last ones before it. */
export function tellStuck(teller: Teller, part: Part, at: number): Told & { readonly operations: readonly number[] } {
  const last = part.row[part.ret.indexOf(at)] as number;
  const until = [...part.row].filter((row, index) => row !== last && (part.call[index] as number) < at);
  const operations = [...until.slice(-TOLD_BEFORE), last].sort((x, y) => x - y);
  const sentence = `no order of the ${until.length + 1} operations until ${teller.end(last)} explains all their answers; without ${teller.process(last)} ${teller.action(last)} there is one`;
  const left = until.length - TOLD_BEFORE;
  return {
    operations,
    sentence,
    story: [...(left > 0 ? [`(${left} earlier operations are left out)`] : []), ...operations.map((row) => teller.line(row)), sentence],
  };
}

/** The option is JSON, in quotes where a shell would take it apart. */
function fromTheStart(value: Value): string {
  const json = JSON.stringify(value);
  return ` (right, if ${showValue(value)} was there from the start: --initial ${/^[\w.-]+$/.test(json) ? json : `'${json}'`})`;
}

const sees = (kind: number): boolean => kind === READ || kind === CAS;
const makes = (part: Part, index: number): number => (part.kind[index] === CAS ? part.b[index] : part.a[index]) as number;

function registerSentence(teller: Teller, part: Part, members: readonly number[]): string | null {
  const row = (index: number): number => part.row[index] as number;
  const observers = members.filter((index) => sees(part.kind[index] as number));
  const last = observers.at(-1);
  if (last === undefined) return null;
  const value = part.a[last] as number;
  if (members.length === 1) return unwritten(teller, row(last));
  const makers = members.filter((index) => index !== last && !observes(part.kind[index] as number) && makes(part, index) === value);
  const early = makers.find((index) => (part.call[index] as number) > (part.ret[last] as number));
  if (early !== undefined && members.length === 2) {
    if (teller.failedSource(row(last)) !== null) return unwritten(teller, row(last));
    return `${teller.server(row(last))} ${teller.action(row(last))} by ${teller.end(row(last))}, before ${teller.process(row(early))} began to ${teller.action(row(early))} at ${teller.begin(row(early))}`;
  }
  // The last acknowledged change to something else before the value was seen, and after all that can have made it.
  const sources = part.kind.map((kind, index) => (observes(kind) || makes(part, index) !== value ? 0 : 1));
  const madeBy = sources.reduce(
    (latest, is, index) => (is === 0 || index === last ? latest : Math.max(latest, teller.completed(row(index)))),
    -1,
  );
  let stale = -1;
  for (const index of members) {
    if (index === last || part.kind[index] !== WRITE || makes(part, index) === value || (part.call[index] as number) < madeBy) continue;
    if (
      (part.ret[index] as number) < (part.call[last] as number) &&
      (stale < 0 || (part.ret[index] as number) > (part.ret[stale] as number))
    )
      stale = index;
  }
  return stale < 0 ? null : teller.tooLate(row(last), row(stale));
}

/** What an operation saw that nothing put there, or nothing that succeeded. */
function unwritten(teller: Teller, row: number): string {
  const failed = teller.failedSource(row);
  if (failed === null) return `${teller.server(row)} ${teller.action(row)} at ${teller.begin(row)}, but nobody had written that value`;
  const { f, by } = failed;
  return `${teller.server(row)} ${teller.action(row)}, whose ${f} had failed (${teller.process(by)}, ${teller.end(by)}), at ${teller.begin(row)}`;
}

function generalSentence(teller: Teller, part: Part, members: readonly number[]): string {
  const rows = members.map((index) => part.row[index] as number).sort((x, y) => x - y);
  const [only] = rows;
  if (only !== undefined && rows.length === 1 && teller.failedSource(only) !== null) return unwritten(teller, only);
  const actions = rows.slice(0, 6).map((row) => `${teller.process(row)} ${teller.action(row)}`);
  const more = rows.length > 6 ? ` and ${rows.length - 6} more` : '';
  const pending = members.some((index) => part.ret[index] === NEVER) ? ' (of those without an answer, each may have happened or not)' : '';
  return `no order that keeps real time explains ${actions.join('; ')}${more}${pending}`;
}
