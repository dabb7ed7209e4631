/**
 * Converts complete operations, in any order, to a trace that is ordered by the times of calls and returns. Operations
 * with equal times may overlap, except those of one client. If several clients continue at the same time, only one of
 * them keeps its order, so no order is assumed that is not known. All operations are held until the end.
 */
import { isObject, type Value } from '../../base/core/index.ts';
import { exactIntegers, NotAValue, readJson } from './json-value.ts';
import { excerpt, type ReadLimits, refuse, show } from './place.ts';
import { exactNs, type TimeUnit } from './recorded-clock.ts';
import { type OperationRecord, TRACE_VERSION, type TraceRecord } from './records.ts';
import { type Fields, readWholeOperation, type Timed, type WholeOperation } from './whole-operation.ts';

interface Held extends WholeOperation {
  readonly line: number;
  readonly from: number;
  /** Infinity: never. */
  readonly to: number;
  /** True if the operation begins at the very time at which the previous one of its client ended. */
  follows: boolean;
  process: number;
}

const UNIT_NS = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 } as const;
/** From this time on, a time means `never`. */
const NEVER_NS = 2n ** 63n - 1n;
/** Operations that only ask. */
const asks: ReadonlySet<string> = new Set(['get', 'read', 'dequeue', 'pop', 'contains']);

export class WholeOperations {
  readonly #source: string;
  readonly #limits: ReadLimits;
  readonly #unit: TimeUnit | undefined;
  readonly #model: string | undefined;
  readonly #sink: (record: TraceRecord, line: number) => void;
  readonly #read: { readonly record: Timed; readonly line: number }[] = [];
  /** The parts that were left out, with their numbers. */
  readonly leftOut = new Map<string, number>();

  constructor(
    source: string,
    limits: ReadLimits,
    { timeUnit, model }: { readonly timeUnit?: TimeUnit; readonly model?: string },
    sink: (record: TraceRecord, line: number) => void,
  ) {
    this.#source = source;
    this.#limits = limits;
    this.#unit = timeUnit;
    this.#model = model;
    this.#sink = sink;
  }

  /** Adds one object: an operation, or an object with a list of operations (`{"seed":7,"ops":[...]}`). */
  add(text: string, line: number): void {
    let object: Value;
    try {
      object = readJson(JSON.parse(exactIntegers(text)), text, this.#limits.maxDepth);
    } catch (error) {
      refuse(
        'LC_TRACE_SYNTAX',
        this.#source,
        line,
        error instanceof NotAValue ? `${excerpt(text)} ${error.message}` : `not JSON: ${excerpt(text)}`,
      );
    }
    const fields = object as Fields;
    const list = Object.values(fields).find((value) => Array.isArray(value) && value.length > 0 && value.every(isObject));
    const read = readWholeOperation(fields);
    if (read === null && list !== undefined) for (const one of list as readonly Fields[]) this.#add(readWholeOperation(one), one, line);
    else this.#add(read, fields, line);
  }

  #add(read: Timed | string | null, given: Value, line: number): void {
    if (read === null)
      refuse('LC_TRACE_SYNTAX', this.#source, line, `an operation needs the time of its call (\`call\`, \`start\`): ${show(given)}`);
    if (typeof read === 'string') refuse('LC_TRACE_SYNTAX', this.#source, line, `${read}: ${show(given)}`);
    for (const what of read.leftOut) this.leftOut.set(what, (this.leftOut.get(what) ?? 0) + 1);
    this.#read.push({ record: read, line });
  }

  end(): void {
    const operations = named(this.#timed(), (line, sentence) => refuse('LC_TRACE_SYNTAX', this.#source, line, sentence));
    const emptyIsNothing = leavesEmpty(operations);
    const model = this.#model === undefined ? {} : { model: this.#model };
    this.#sink({ type: 'header', trace: TRACE_VERSION, source: 'operations', ...model, ...(emptyIsNothing ? { initial: '' } : {}) }, 0);
    const nothing = emptyIsNothing ? '' : null;
    assignProcesses(operations);
    for (const [seq, { operation, begins, at }] of edgesOf(operations).entries()) {
      const { process, f, key, line } = operation;
      const time = Number.isSafeInteger(at) && this.#isTimed ? { timeNs: at } : {};
      const half = begins ? invocation(operation, nothing) : completion(operation, nothing);
      // What deletes a key leaves the empty text, where that stands for nothing.
      const name = f === 'delete' && emptyIsNothing ? 'put' : f;
      this.#sink({ type: 'op', seq, ...time, process, f: name, ...(key === undefined ? {} : { key }), ...half }, line);
    }
  }

  #isTimed = true;

  /** Returns the operations with their times relative to the first call. */
  #timed(): Held[] {
    // Fractions without a unit are seconds to some and milliseconds to others: they tell the order alone.
    const fractions = this.#read.some(({ record }) =>
      [record.call, record.end].some((value) => typeof value === 'number' && !Number.isInteger(value)),
    );
    this.#isTimed = !(fractions && this.#unit === undefined && this.#read.some(({ record }) => record.unit === null));
    const exact = this.#read.map(({ record, line }) => {
      const unit = UNIT_NS[record.unit ?? this.#unit ?? (fractions ? 's' : 'ns')];
      const call = exactNs(record.call ?? null, unit);
      if (call === null) refuse('LC_TRACE_SYNTAX', this.#source, line, `the time of the call is invalid: ${show(record.call)}`);
      return { call, end: this.#endOf(record, call, unit, line) };
    });
    const start = exact.reduce((least, { call }) => (call < least ? call : least), exact[0]?.call ?? 0n);
    return this.#read.flatMap(({ record, line }, at) => {
      const { call, end } = exact[at] as { call: bigint; end: bigint | null };
      const [from, to] = [Number(call - start), end === null ? Number.POSITIVE_INFINITY : Number(end - start)];
      return record.operations.map((operation) => ({ ...operation, line, from, to, follows: false, process: 0 }));
    });
  }

  /**
   * Returns the time of the return, or null if the operation never returned. Programs write that as nothing, 0, -1 or
   * the largest integer.
   */
  #endOf({ end }: Timed, call: bigint, unit: number, line: number): bigint | null {
    if (end === undefined || end === null || end === -1 || (end === 0 && call > 0n)) return null;
    const time = exactNs(end, unit);
    if (time === null) refuse('LC_TRACE_SYNTAX', this.#source, line, `the time of the return is invalid: ${show(end)}`);
    if (time >= NEVER_NS) return null;
    if (time < call)
      refuse(
        'LC_HISTORY_TIME',
        this.#source,
        line,
        `an operation returns at ${show(end)}, before its call: take both times from one clock`,
      );
    return time;
  }
}

/** Replaces numbers of operations by the names in Porcupine's example, if their arguments agree with it. */
function named(operations: readonly Held[], refuseAt: (line: number, sentence: string) => never): Held[] {
  return operations.map((operation) => {
    const [number, name] = operation.f.split(':') as [string, string | undefined];
    if (!/^-?\d/.test(number)) return operation;
    const carries =
      operation.argument !== undefined && operation.argument !== null && operation.argument !== '' && operation.argument !== 0;
    if (name === undefined || (name === 'get' && carries))
      refuseAt(
        operation.line,
        `the operation is the number ${number}: save its name (get, put, append, ...), since numbers differ from program to program`,
      );
    return { ...operation, f: name };
  });
}

/** Returns whether an empty text stands for an absent key, as in Porcupine's example. */
function leavesEmpty(operations: readonly Held[]): boolean {
  if (operations.some(({ f }) => f === 'append'))
    return operations.every(({ argument }) => typeof argument === 'string' || argument == null);
  const reads = operations.filter(({ f, unknown }) => f === 'get' && unknown === null);
  return reads.some(({ answer, absent }) => answer === '' && absent === undefined);
}

type Half = Pick<OperationRecord, 'phase' | 'value' | 'code'>;

function invocation({ f, argument }: Held, nothing: Value): Half {
  if (asks.has(f) && f !== 'contains') return { phase: 'invoke' };
  if (f === 'delete') return nothing === null ? { phase: 'invoke' } : { phase: 'invoke', value: nothing };
  return argument === undefined ? { phase: 'invoke' } : { phase: 'invoke', value: argument };
}

function completion({ f, answer, absent, unknown }: Held, nothing: Value): Half {
  if (unknown !== null) return { phase: 'info', code: unknown };
  if (absent === true) return { phase: 'ok', value: nothing };
  if (asks.has(f)) return { phase: 'ok', value: answer ?? nothing };
  // What an update answers says nothing of the state, but whether its comparison held.
  return f === 'cas' && answer === false ? { phase: 'ok', value: false } : { phase: 'ok' };
}

/**
 * Assigns processes. Consecutive operations of a client belong to one process. An operation that begins before the
 * previous one has ended gets another process.
 */
function assignProcesses(operations: readonly Held[]): void {
  const last = new Map<string, Held>();
  /** At each time one client may go on. */
  const goesOn = new Set<number>();
  let processes = 0;
  for (const operation of operations.toSorted((x, y) => x.from - y.from || x.to - y.to)) {
    const before = operation.client === '' ? undefined : last.get(operation.client);
    const later = before !== undefined && before.unknown === null && before.to < operation.from;
    operation.follows = before !== undefined && before.unknown === null && before.to === operation.from && !goesOn.has(operation.from);
    if (operation.follows) goesOn.add(operation.from);
    operation.process = before !== undefined && (later || operation.follows) ? before.process : processes++;
    last.set(operation.client, operation);
  }
}

interface Edge {
  readonly at: number;
  readonly operation: Held;
  readonly begins: boolean;
  /** Order at one time: beginnings, the end and the beginning of the client that goes on, ends. */
  readonly rank: number;
}

function edgesOf(operations: readonly Held[]): Edge[] {
  const followed = new Set(operations.filter(({ follows }) => follows).map(({ process, from }) => `${process} ${from}`));
  const edges = operations.flatMap((operation): Edge[] => {
    const { from, to, follows, process } = operation;
    const begin = { at: from, operation, begins: true, rank: follows ? 2 : 0 };
    if (to === Number.POSITIVE_INFINITY) return [begin];
    const goesOn = followed.has(`${process} ${to}`) && !(follows && from === to);
    return [begin, { at: to, operation, begins: false, rank: goesOn ? 1 : 3 }];
  });
  return edges.sort((x, y) => x.at - y.at || x.rank - y.rank);
}
