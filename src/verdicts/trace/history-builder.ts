/**
 * Matches invocations with their completions, process by process, and stores the operations as columns (history.ts). It
 * refuses records that cannot be a history: a completion without an invocation (unless all records are transactions
 * without invocations), two open operations of one process, an invocation after info, and order or time that runs
 * backwards. It does not know models. The checkers decide whether an operation fits its model.
 */
import { checkFields, type OptionFields, type Value } from '../../base/core/index.ts';
import { Columns } from './columns.ts';
import { FAIL, type History, INFO, NEVER, NONE, OK } from './history.ts';
import { canonicalText, Interner } from './interner.ts';
import { defaultLimits, refuse, show } from './place.ts';
import { RecordChecker } from './record-checker.ts';
import type { OperationRecord } from './records.ts';

/** Operations whose invocation has no argument. A null in it is not a value. */
const withoutArgument = new Set([
  'read',
  'get',
  'dequeue',
  'extract-min',
  'pop',
  'peek',
  'drain',
  'acquire',
  'release',
  'increment',
  'decrement',
]);
/** Operations whose completion repeats the argument, if the recorder does so (Jepsen). */
const echoing = new Set([
  'write',
  'put',
  'cas',
  'add',
  'remove',
  'enqueue',
  'insert',
  'push',
  'append',
  'acquire',
  'release',
  'increment',
  'decrement',
]);

/** The largest `seq`, which is one below NEVER. */
export const MAX_SEQ = NEVER - 1;
const RETIRED = -1;
/** Between two operations. Kept, because a map that forgets and learns all the time copies itself. */
const FREE = -2;
const status = { ok: OK, fail: FAIL, info: INFO } as const;

/** Returns whether the value is a list of reads, writes and appends `[f, key, value]`. */
function isTransaction({ f, value }: OperationRecord): boolean {
  if (f !== 'txn' || !Array.isArray(value)) return false;
  return value.every((micro: Value) => Array.isArray(micro) && /^(?:r|w|read|get|write|put|append)$/.test(String(micro[0])));
}

export interface HistoryBuilderOptions {
  /** The name of the input in error messages. */
  readonly source?: string;
  /** True if completions of updates repeat the argument, as in Jepsen. The repeated argument is not a result. */
  readonly dropEchoes?: boolean;
  /** True if a reader has checked the records field by field. */
  readonly checked?: boolean;
}

const HISTORY_FIELDS: OptionFields<HistoryBuilderOptions> = { source: 'warn', dropEchoes: 'refuse', checked: 'refuse' };

export class HistoryBuilder {
  readonly #source: string;
  readonly #dropEchoes: boolean;
  readonly #checker: RecordChecker | null;
  readonly #columns = new Columns();
  readonly #functions = new Interner();
  readonly #keys = new Interner();
  readonly #values = new Interner();
  readonly #nodes = new Interner();
  readonly #codes = new Interner();
  readonly #final = new Set<number>();
  #processNodes: readonly string[] = [];
  /** The row of each process's open operation, FREE, or RETIRED after info. */
  readonly #open = new Map<number, number>();
  #lastSeq = -1;
  #lastNs = Number.NEGATIVE_INFINITY;
  #untimed = false;
  /** The first completion without an invocation, and its line. */
  #alone: { readonly record: OperationRecord; readonly line: number } | null = null;

  constructor(options: HistoryBuilderOptions = {}) {
    checkFields('HistoryBuilder', options, HISTORY_FIELDS);
    this.#source = options.source ?? 'history';
    this.#dropEchoes = options.dropEchoes ?? false;
    this.#checker = options.checked === true ? null : new RecordChecker(this.#source, defaultLimits.maxDepth);
    this.#values.id(null);
  }

  /** The node that a process uses, if its invocation names none. See Header. */
  set processNodes(nodes: readonly string[]) {
    this.#processNodes = nodes;
  }

  /** Operations so far. */
  get count(): number {
    return this.#columns.count;
  }

  /** True if every record so far has a time. */
  get timed(): boolean {
    return !this.#untimed && this.#alone === null && this.count > 0;
  }

  /** Adds an invocation or a completion. `line` is only for error messages. */
  add(record: OperationRecord, line = 0): void {
    this.#checker?.check(record, null, line);
    this.#order(record, line);
    if (record.phase === 'invoke') this.#invoke(record, line);
    else {
      if (this.count === 0 && isTransaction(record)) this.#alone = { record, line };
      if (this.#alone !== null) this.#whole(record, line);
      this.#complete(record, line, record.phase);
    }
  }

  /** Builds the history. The columns are views of the builder's memory, so build only once, at the end. */
  build(): History {
    return this.#columns.history({
      functions: this.#functions.values as readonly string[],
      keys: this.#keys.values,
      values: this.#values.values,
      nodes: this.#nodes.values as readonly string[],
      codes: this.#codes.values as readonly string[],
      ...(this.#final.size === 0 ? {} : { final: this.#final }),
      ...(this.#alone === null ? {} : { completionsAlone: true as const }),
    });
  }

  #order(record: OperationRecord, line: number): void {
    const { seq, timeNs } = record;
    if (seq <= this.#lastSeq)
      refuse('LC_HISTORY_TIME', this.#source, line, `seq ${seq} comes after seq ${this.#lastSeq}: the order runs backwards`);
    if (seq > MAX_SEQ) refuse('LC_TRACE_SYNTAX', this.#source, line, `seq ${seq} exceeds ${MAX_SEQ}`);
    this.#lastSeq = seq;
    if (timeNs === undefined) {
      this.#untimed = true;
      return;
    }
    if (timeNs < this.#lastNs)
      refuse('LC_HISTORY_TIME', this.#source, line, `time ${timeNs} ns comes after ${this.#lastNs} ns: time runs backwards`);
    this.#lastNs = timeNs;
  }

  /** Adds a completion without an invocation as a whole transaction. Its value contains the arguments. */
  #whole(record: OperationRecord, line: number): void {
    if (!isTransaction(record)) this.#unmatched(record, line, 'no open operation, and its value is not a list of [f, key, value]');
    this.#begin({ ...record, seq: NONE }, line);
  }

  #invoke(record: OperationRecord, line: number): void {
    if (this.#alone !== null) {
      const has = `no open operation, and line ${line} invokes one: a history has the invocations of all operations or of none`;
      this.#unmatched(this.#alone.record, this.#alone.line, has);
    }
    this.#begin(record, line);
  }

  #begin(record: OperationRecord, line: number): void {
    const open = this.#open.get(record.process);
    if (open !== undefined && open !== FREE) this.#overlap(record, open, line);
    const columns = this.#columns;
    const row = columns.add();
    columns.process[row] = record.process;
    columns.line[row] = line;
    if (record.final === true) this.#final.add(row);
    columns.f[row] = this.#functions.id(record.f);
    columns.key[row] = record.key === undefined ? NONE : this.#keys.id(record.key);
    columns.invoke[row] = record.seq;
    columns.invokeNs[row] = this.#alone === null ? (record.timeNs ?? Number.NaN) : Number.NaN;
    const node = record.node ?? this.#processNodes[record.process % this.#processNodes.length];
    columns.node[row] = node === undefined ? NONE : this.#nodes.id(node);
    columns.expected[row] = NONE;
    const { value } = record;
    if (record.f === 'cas') {
      if (!Array.isArray(value) || value.length !== 2)
        refuse('LC_TRACE_SYNTAX', this.#source, line, `cas needs [expected, new], not ${show(value)}`);
      columns.expected[row] = this.#values.id(value[0] as Value);
      columns.argument[row] = this.#values.id(value[1] as Value);
    } else if (value === undefined || (value === null && withoutArgument.has(record.f))) columns.argument[row] = NONE;
    else columns.argument[row] = this.#values.id(value);
    this.#open.set(record.process, row);
  }

  #complete(record: OperationRecord, line: number, phase: 'ok' | 'fail' | 'info'): void {
    const row = this.#open.get(record.process);
    // Where a history begins like that all of it may be.
    const alone = this.count === 0 ? '; the invocations are needed, too' : '';
    if (row === undefined || row < 0) this.#unmatched(record, line, `no open operation${alone}`);
    const columns = this.#columns;
    const opened = this.#functions.values[columns.f[row] as number];
    if (opened !== record.f) this.#unmatched(record, line, `an open ${opened}`);
    if (record.key !== undefined && phase === 'ok') this.#sameKey(record, row, line);
    columns.status[row] = status[phase];
    if (record.final === true) this.#final.add(row);
    if (record.node !== undefined) columns.node[row] = this.#nodes.id(record.node);
    if (record.revision !== undefined) columns.revision[row] = record.revision;
    if (record.code !== undefined && phase !== 'ok') columns.code[row] = this.#codes.id(record.code);
    if (phase === 'info') {
      this.#open.set(record.process, RETIRED);
      return;
    }
    this.#open.set(record.process, FREE);
    columns.complete[row] = record.seq;
    columns.completeNs[row] = record.timeNs ?? Number.NaN;
    if (phase === 'ok' && record.value !== undefined && !(this.#dropEchoes && this.#echoes(record, row)))
      columns.result[row] = this.#values.id(record.value);
  }

  #echoes(record: OperationRecord, row: number): boolean {
    if (!echoing.has(record.f)) return false;
    const columns = this.#columns;
    const argument = columns.argument[row] as number;
    if (record.f === 'cas') {
      const pair = [this.#values.values[columns.expected[row] as number] as Value, this.#values.values[argument] as Value];
      return canonicalText(record.value as Value) === canonicalText(pair);
    }
    return argument === NONE ? record.value === null : this.#values.id(record.value as Value) === argument;
  }

  #sameKey(record: OperationRecord, row: number, line: number): void {
    const key = this.#columns.key[row] as number;
    const opened = key === NONE ? undefined : (this.#keys.values[key] as Value);
    if (opened !== undefined && canonicalText(opened) === canonicalText(record.key as Value)) return;
    this.#unmatched(record, line, `an open ${record.f} of key ${show(opened)}, not of ${show(record.key)}`);
  }

  #overlap(record: OperationRecord, open: number, line: number): never {
    const why =
      open === RETIRED
        ? 'after an operation of unknown outcome (info)'
        : `while its ${this.#functions.values[this.#columns.f[open] as number]} invoked at seq ${this.#columns.invoke[open]} is open`;
    const verb = this.#alone === null ? 'invokes' : 'completes';
    refuse('LC_HISTORY_OVERLAP', this.#source, line, `process ${record.process} ${verb} ${record.f} ${why}`, { process: record.process });
  }

  #unmatched(record: OperationRecord, line: number, has: string): never {
    const sentence = `process ${record.process} completes ${record.f} (${record.phase}), but it has ${has}`;
    refuse('LC_HISTORY_UNMATCHED', this.#source, line, sentence, { process: record.process });
  }
}
