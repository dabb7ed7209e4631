/**
 * An operation as a caller writes it down: one plain record, with the moments at which it began and ended. Here each is read,
 * and what is wrong with one is a sentence with its place in the list. timeline.ts makes a trace of them.
 */
import {
  type ErrorCode,
  type ErrorData,
  findFieldMistake,
  LightconeError,
  type OptionFields,
  type Outcome,
  type Value,
} from '../../base/core/index.ts';
import { checkValue, NotAValue, showInput } from '../trace/index.ts';

/** Operations of the built-in models. */
export type KnownFunction =
  | ('read' | 'write' | 'cas' | 'get' | 'put' | 'delete' | 'append')
  | ('increment' | 'decrement' | 'add' | 'remove' | 'contains')
  | ('enqueue' | 'dequeue' | 'push' | 'pop' | 'insert' | 'extract-min' | 'drain')
  | ('acquire' | 'release' | 'txn' | 'transfer' | 'generate' | 'send' | 'poll');

/** A time of one clock that all clients share, in milliseconds unless the options name another unit. */
export type Moment = number | bigint;

export interface RecordedOperation {
  /** The client, by number or name. It has one operation at a time. After an operation without an answer it may continue. */
  readonly client: number | string;
  /** The function: an operation of the model. */
  readonly f: KnownFunction | (string & Record<never, never>);
  /** The key. Keys are independent objects. */
  readonly key?: Value | undefined;
  /**
   * The value that was written, added or enqueued; `[expected, new]` for a cas; `[f, key, value]` micro-operations for a
   * txn. For an operation without an argument (read, get, dequeue, pop) it is the answer, with null for nothing.
   */
  readonly value?: Value | undefined;
  /** The answer, if `value` is the argument: for example false for a cas that found another value, or for a refused lock. */
  readonly answer?: Value | undefined;
  readonly from: Moment;
  /** The time of the answer. Absent if there was none; the operation may then have taken effect or not. */
  readonly to?: Moment | null | undefined;
  /** `fail`: the operation certainly had no effect. `info`: it may have had one. The default is `ok` with `to`, and `info` without. */
  readonly outcome?: Outcome | undefined;
  /** The server that answered. */
  readonly node?: string | undefined;
  /** True for an operation that was sent after everything had settled, for models that are correct only in the end. */
  readonly final?: boolean | undefined;
}

/** A recorded operation that was read: what was asked and what came back are apart. */
export interface ReadOperation {
  /** Its place in the caller's list. */
  readonly index: number;
  readonly client: number | string;
  readonly f: string;
  readonly key: Value | undefined;
  readonly argument: Value | undefined;
  readonly answer: Value | undefined;
  readonly from: Moment;
  /** null: never answered. */
  readonly to: Moment | null;
  readonly outcome: Outcome;
  readonly node: string | undefined;
  readonly final: boolean;
}

const OPERATION_FIELDS: OptionFields<RecordedOperation> = {
  client: 'refuse',
  f: 'refuse',
  key: 'refuse',
  value: 'refuse',
  answer: 'refuse',
  from: 'refuse',
  to: 'refuse',
  outcome: 'refuse',
  node: 'refuse',
  final: 'refuse',
};
const STRICT = { unknown: 'refuse' } as const;
const MAX_DEPTH = 60;

/** Operations that only ask: their `value` is what came back. */
const asking: ReadonlySet<string> = new Set([
  ...['read', 'get', 'dequeue', 'pop', 'extract-min', 'peek', 'drain', 'generate', 'poll', 'acquire', 'read-init'],
]);
/** The fields that an answered operation of a built-in model must have. Without them nothing would be tested. */
const found = 'what it found, or null for nothing';
const needed: { readonly [f: string]: string } = {
  read: found,
  get: found,
  dequeue: found,
  pop: found,
  'extract-min': found,
  drain: 'the list of what it found',
  write: 'what was written',
  put: 'what was written',
  append: 'what was appended',
  enqueue: 'what was enqueued',
  push: 'what was pushed',
  generate: 'the id that it gave',
  txn: 'a list of [f, key, value]',
};

/** Throws the refusal `operations[3]: sentence`. */
export function refuseOperation(index: number, sentence: string, code: ErrorCode = 'LC_TRACE_SYNTAX', data: ErrorData = {}): never {
  throw new LightconeError(code, `operations[${index}]: ${sentence}`, { index, ...data });
}

/** `known`: the model is a built-in one, so the required fields of its operations are known. */
export function readOperation(given: unknown, index: number, known: boolean): ReadOperation {
  if (given === null || typeof given !== 'object' || Array.isArray(given))
    refuseOperation(index, `an operation is an object such as { client: 1, f: 'read', value: 7, from: 0, to: 5 }, not ${showInput(given)}`);
  const raw = given as { readonly [field in keyof RecordedOperation]?: unknown };
  const mistake = findFieldMistake('an operation', raw, OPERATION_FIELDS, STRICT);
  if (mistake !== null) refuseOperation(index, mistake.message.replace('an operation: ', ''));
  const bad = (field: keyof RecordedOperation, must: string): never =>
    refuseOperation(index, `\`${field}\` must be ${must}, not ${raw[field] === undefined ? 'absent' : showInput(raw[field])}`);
  const { client, f, node, final } = raw;
  if (typeof client !== 'string' && !Number.isSafeInteger(client)) bad('client', 'a whole number or a name');
  if (typeof f !== 'string' || f === '') return bad('f', "the operation's name, such as 'read'");
  if (node !== undefined && typeof node !== 'string') bad('node', 'a name');
  if (final !== undefined && typeof final !== 'boolean') bad('final', 'true or false');
  for (const field of ['key', 'value', 'answer'] as const) refuseNoValue(raw[field], field, index);
  const { from, to, outcome } = momentsOf(raw, bad, index);
  const said = { value: raw.value as Value | undefined, answer: raw.answer as Value | undefined };
  if (f === 'cas' && !(Array.isArray(said.value) && said.value.length === 2)) bad('value', '[expected, new] for a cas');
  if (known && outcome === 'ok') refuseSilent(f, said, index);
  // A try-lock that answers false has not taken the lock.
  const wasRefused = known && outcome === 'ok' && (f === 'acquire' || f === 'release') && (said.answer ?? said.value) === false;
  return {
    index,
    client: client as number | string,
    f,
    key: raw.key as Value | undefined,
    ...askedAndAnswered(f, said),
    from,
    to,
    outcome: wasRefused ? 'fail' : outcome,
    node: node as string | undefined,
    final: final === true,
  };
}

interface Said {
  readonly value: Value | undefined;
  readonly answer: Value | undefined;
}

function askedAndAnswered(f: string, { value, answer }: Said): Pick<ReadOperation, 'argument' | 'answer'> {
  if (answer !== undefined) return { argument: value, answer };
  if (asking.has(f)) return { argument: undefined, answer: value };
  // A transaction is told as it was seen: its reads hold what they found.
  return { argument: value, answer: f === 'txn' ? value : undefined };
}

function refuseSilent(f: string, { value, answer }: Said, index: number): void {
  if (f === 'contains' && typeof answer !== 'boolean') refuseOperation(index, 'a contains that was answered needs `answer`: true or false');
  const must = Object.hasOwn(needed, f) ? needed[f] : undefined;
  if (must !== undefined && value === undefined && answer === undefined)
    refuseOperation(index, `a ${f} that was answered needs \`value\`: ${must}`);
}

function refuseNoValue(given: unknown, field: string, index: number): void {
  if (given === undefined) return;
  try {
    checkValue(given, MAX_DEPTH);
  } catch (error) {
    if (!(error instanceof NotAValue)) throw error;
    refuseOperation(index, `\`${field}\` ${error.message}; write it as plain text, numbers, lists and objects`);
  }
}

type Bad = (field: keyof RecordedOperation, must: string) => never;

function momentsOf(
  raw: { readonly from?: unknown; readonly to?: unknown; readonly outcome?: unknown },
  bad: Bad,
  index: number,
): Pick<ReadOperation, 'from' | 'to' | 'outcome'> {
  const isMoment = (value: unknown): value is Moment => typeof value === 'bigint' || (typeof value === 'number' && Number.isFinite(value));
  const { from, to, outcome = to === undefined || to === null || to === Number.POSITIVE_INFINITY ? 'info' : 'ok' } = raw;
  if (!isMoment(from)) return bad('from', 'the time at which it began, a number');
  if (outcome !== 'ok' && outcome !== 'fail' && outcome !== 'info') return bad('outcome', "'ok', 'fail' or 'info'");
  if (to === undefined || to === null || to === Number.POSITIVE_INFINITY) {
    if (outcome === 'ok') bad('to', "the time of its answer where `outcome` is 'ok'");
    return { from, to: null, outcome };
  }
  if (!isMoment(to)) return bad('to', 'the time at which it ended, a number; leave it out where no answer came');
  if (to < from) refuseOperation(index, `it ends at ${to}, before it begins at ${from}: take both times from one clock`, 'LC_HISTORY_TIME');
  return { from, to, outcome };
}
