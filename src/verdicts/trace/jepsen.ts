/**
 * Converts Jepsen's records (jepsen.io) to records of a trace. Operations of clients keep their meaning. Those of the
 * nemesis become faults (`start...`, `stop...`) and notes. Jepsen retires a process after `:info`. It also repeats
 * arguments in completions, which the option `dropEchoes` of the builder removes.
 */
import type { Outcome, Value } from '../../base/core/index.ts';
import { isNemesis, JepsenClients } from './jepsen-clients.ts';
import { tellsKeyed } from './jepsen-keys.ts';
import { NamelessProcesses } from './jepsen-processes.ts';
import { refuse, show } from './place.ts';
import { RecordedClock, type TimeUnit } from './recorded-clock.ts';
import { type Header, type OperationRecord, TRACE_VERSION, type TraceRecord } from './records.ts';

/** One invocation or completion, as both Jepsen formats contain it. */
export interface JepsenOperation {
  readonly process: Value | undefined;
  readonly type: Value | undefined;
  readonly f: Value | undefined;
  readonly value: Value | undefined;
  /** The key, if the recorder stores it outside the value. */
  readonly key?: Value | undefined;
  readonly timeNs?: Value | undefined;
  readonly index?: Value | undefined;
  readonly error?: Value | undefined;
  /** `:final?`: the operation was invoked after everything had settled. */
  readonly final?: Value | undefined;
}

export interface JepsenOptions {
  /**
   * Values are `[key value]` (jepsen.independent). By default this is detected from the first invocations. False: a
   * vector is a value.
   */
  readonly keyed?: boolean;
  readonly model?: string;
  /**
   * True: a failed `cas` without an error read a different value. By default it says nothing about the value, because
   * `:fail` means only that the operation did not take place. An error that names the comparison always counts.
   */
  readonly failedCasCompared?: boolean;
  /** The unit of `:time`. The default is ns. */
  readonly timeUnit?: TimeUnit;
}

/** Other names of known operations. */
const renamed: { readonly [f: string]: string } = { 'read-init': 'read', broadcast: 'add' };
/** Operations whose value is a list of micro-operations. */
const ofMicroOperations: ReadonlySet<string> = new Set(['txn', 'send', 'poll']);
const microOperations = /^:?(?:r|w|append)$/;
/**
 * Times of neighbouring records may be out of order by this much. Larger steps back are refused, unless `:index` orders
 * the records.
 */
const JITTER_NS = 1_000_000_000;
/** Records that wait until one shows whether the history is keyed. */
const HELD_MAX = 10_000;

interface Held {
  readonly operation: JepsenOperation;
  readonly line: number;
}

const types: ReadonlySet<string> = new Set<'invoke' | Outcome>(['invoke', 'ok', 'fail', 'info']);
const MAX_PROCESS = 2147483647;

/** In Porcupine's key-value logs, every key starts with an empty text. */
function headerOf(format: string, model: string | undefined, causal: boolean): Header {
  const known = model ?? (format === 'porcupine' ? 'kv' : causal ? 'causal' : undefined);
  const initial = format === 'porcupine' ? { initial: '' } : causal ? { initial: 0 } : {};
  return { type: 'header', trace: TRACE_VERSION, source: format, ...(known === undefined ? {} : { model: known }), ...initial };
}

export class JepsenImporter {
  readonly #source: string;
  readonly #format: string;
  readonly #model: string | undefined;
  readonly #failedCasCompared: boolean;
  #keyed: boolean | null;
  #held: Held[] | null = [];
  readonly #nameless = new NamelessProcesses();
  readonly #clients = new JepsenClients();
  readonly #clock: RecordedClock;
  /** The name of each process's open operation in the trace. */
  readonly #openNames = new Map<number, string>();
  #named: boolean | null = null;
  readonly #sink: (record: TraceRecord, line: number) => void;
  #seq = 0;
  #lastIndex = -1;
  #lastNs = 0;
  /** Nemesis processes with an open operation. Their next record is its completion. */
  readonly #underWay = new Set<string>();
  /** Nemesis processes that have used `:kill`. Their `:start` starts the servers again, and so ends a fault. */
  readonly #killers = new Set<string>();

  constructor(source: string, format: string, options: JepsenOptions, sink: (record: TraceRecord, line: number) => void) {
    this.#source = source;
    this.#format = format;
    this.#model = options.model;
    this.#failedCasCompared = options.failedCasCompared ?? false;
    this.#keyed = options.keyed ?? null;
    this.#clock = new RecordedClock(options.timeUnit ?? 'ns');
    this.#sink = sink;
  }

  add(operation: JepsenOperation, line: number): void {
    if (this.#held === null) {
      this.#take(operation, line);
      return;
    }
    this.#held.push({ operation, line });
    this.#keyed ??= this.#tells(operation);
    if (this.#keyed !== null || this.#held.length >= HELD_MAX) this.#release();
  }

  /**
   * Returns whether the record shows that the history is keyed or not, or null if it shows neither. For an invalid
   * record no others need to wait.
   */
  #tells({ type, f: given, process, value }: JepsenOperation): boolean | null {
    const [phase, f] = [keyword(type), keyword(given)];
    if (phase === null || !types.has(phase) || isTransaction(value)) return false;
    if (typeof process === 'string' && (phase !== 'invoke' || isNemesis(process))) return null;
    if (f === null || (typeof process === 'object' && process !== null)) return false;
    return phase === 'invoke' ? tellsKeyed(f, value ?? null) : null;
  }

  end(): void {
    this.#release();
  }

  #release(): void {
    const held = this.#held;
    if (held === null) return;
    this.#held = null;
    this.#keyed ??= false;
    const causal = held.some(({ operation }) => keyword(operation.f) === 'read-init');
    this.#sink(headerOf(this.#format, this.#model, causal), 0);
    for (const { operation, line } of held) this.#take(operation, line);
  }

  #take(operation: JepsenOperation, line: number): void {
    const type = keyword(operation.type);
    if (type === null || !types.has(type)) this.#bad(':type', operation.type, ':invoke, :ok, :fail or :info', line);
    const phase = type as OperationRecord['phase'];
    const client = this.#clients.of(operation.process, phase, operation.f);
    const f = this.#name(operation, client, phase, line);
    const time = this.#time(operation, line);
    this.#index(operation, line);
    const process = this.#process(client, operation, phase, f, line);
    if (typeof process === 'string' && process.startsWith(':')) this.#nemesis(process.slice(1), f, operation, time, line);
    else if (Number.isSafeInteger(process) && (process as number) >= 0 && (process as number) <= MAX_PROCESS)
      this.#client(process as number, phase, f, operation, time, line);
    else this.#bad(':process', process, 'an integer from 0, a name, or a keyword such as :nemesis', line);
  }

  /** Returns the name of the operation. Transactions are recognised by their micro-operations, whatever their name. */
  #name({ f: given, value }: JepsenOperation, process: Value | undefined, phase: OperationRecord['phase'], line: number): string {
    const open = phase === 'invoke' || typeof process !== 'number' ? undefined : this.#openNames.get(process);
    const f = keyword(given);
    if (isTransaction(value)) return this.#opened(process, phase, 'txn');
    if (open === 'txn') return 'txn';
    if (f === null) this.#bad(':f', given, 'a keyword such as :read', line);
    return this.#opened(process, phase, Object.hasOwn(renamed, f) ? (renamed[f] as string) : f);
  }

  #opened(process: Value | undefined, phase: OperationRecord['phase'], f: string): string {
    if (typeof process === 'number' && phase === 'invoke') this.#openNames.set(process, f);
    return f;
  }

  #process(
    process: Value | undefined,
    { value }: JepsenOperation,
    phase: OperationRecord['phase'],
    f: string,
    line: number,
  ): Value | undefined {
    const named = process !== undefined && process !== null;
    if (typeof process !== 'string') {
      if (this.#named !== null && this.#named !== named) this.#bad(':process', process, 'there in all operations or in none', line);
      this.#named = named;
    }
    if (named) return process;
    const found = this.#nameless.of(phase, f, value ?? null);
    if (typeof found === 'number') return found;
    const sentence = `${found === 'none' ? 'no open operation' : 'more than one open operation'} can be what this ${f} (${phase}) without :process completes`;
    refuse('LC_HISTORY_UNMATCHED', this.#source, line, sentence);
  }

  #client(
    process: number,
    phase: OperationRecord['phase'],
    f: string,
    operation: JepsenOperation,
    time: { timeNs?: number },
    line: number,
  ): void {
    const seq = this.#seq++;
    const { timeNs } = time;
    // Two literals, because a spread between other fields is slow.
    const record: { -readonly [K in keyof OperationRecord]: OperationRecord[K] } =
      timeNs === undefined ? { type: 'op', seq, phase, process, f } : { type: 'op', seq, timeNs, phase, process, f };
    if (operation.final === true) record.final = true;
    // The value of a failed or unknown operation says nothing about the state (`:timed-out`), and may lack its key; but where there are only
    // completions it says what a transaction would have done.
    if (phase === 'invoke' || phase === 'ok' || isTransaction(operation.value)) {
      let value = operation.value ?? null;
      if (this.#keyed) {
        if (!Array.isArray(value) || !(value.length === 2 || (f === 'cas' && value.length === 3)))
          this.#bad(':value', value, '[key value], as the history is keyed', line);
        record.key = value[0] as Value;
        // A cas may say `[key [old new]]` or `[key old new]`.
        value = (value.length === 3 ? value.slice(1) : value[1]) as Value;
      } else if (operation.key !== undefined && operation.key !== null) record.key = operation.key;
      record.value = ofMicroOperations.has(f) ? plainTransaction(value) : elements(value);
    }
    if (phase === 'fail' || phase === 'info') {
      const code = errorCode(operation) ?? (f === 'cas' && phase === 'fail' && !this.#failedCasCompared ? 'no reason given' : null);
      // Without a code a failed cas is the answer of its comparison.
      if (code !== null && !(f === 'cas' && phase === 'fail' && namesComparison(code))) record.code = code;
    }
    this.#sink(record, line);
  }

  #nemesis(name: string, f: string, operation: JepsenOperation, time: { timeNs?: number }, line: number): void {
    const seq = this.#seq++;
    const completes = this.#underWay.delete(name);
    if (!completes) this.#underWay.add(name);
    if (f === 'kill') this.#killers.add(name);
    const phase = f === 'start' && this.#killers.has(name) ? 'end' : faultPhase(f);
    const detail = { by: name, value: operation.value ?? null };
    if (completes && phase !== null) this.#sink({ type: 'fault', seq, ...time, phase, fault: f, detail }, line);
    else this.#sink({ type: 'note', seq, ...time, text: `${name} ${f} ${show(detail.value)}` }, line);
  }

  #time(operation: JepsenOperation, line: number): { timeNs?: number } {
    const { timeNs: given, index } = operation;
    if (given === undefined || given === null) return {};
    const timeNs = this.#clock.read(given);
    if (timeNs === null) this.#bad(':time', given, 'nanoseconds, an integer from 0 (--time-unit names another unit)', line);
    // Workers stamp an operation before it is journalled: the order of the records counts, and times give way to it.
    const behind = this.#lastNs - timeNs;
    if (behind <= 0 || (behind > JITTER_NS && typeof index !== 'number')) this.#lastNs = timeNs;
    return { timeNs: this.#lastNs };
  }

  #index(operation: JepsenOperation, line: number): void {
    const { index } = operation;
    if (index === undefined || index === null) return;
    if (!Number.isSafeInteger(index) || (index as number) < 0) this.#bad(':index', index, 'an integer from 0', line);
    if ((index as number) <= this.#lastIndex)
      refuse('LC_HISTORY_TIME', this.#source, line, `:index ${index} comes after :index ${this.#lastIndex}: the order runs backwards`);
    this.#lastIndex = index as number;
  }

  #bad(field: string, value: unknown, must: string, line: number): never {
    refuse('LC_TRACE_SYNTAX', this.#source, line, `${field} must be ${must}, not ${value === undefined ? 'absent' : show(value)}`);
  }
}

/** A list of `[f key value]`: what Jepsen's long fork calls :read and :write, and Elle's histories nothing at all. */
function isTransaction(value: Value | undefined): boolean {
  if (!Array.isArray(value) || value.length === 0) return false;
  return value.every((micro: Value) => Array.isArray(micro) && typeof micro[0] === 'string' && microOperations.test(micro[0]));
}

/** The name of a keyword or string; null for anything else. */
function keyword(value: Value | undefined): string | null {
  if (typeof value !== 'string' || value === '' || value === ':') return null;
  return value.startsWith(':') ? value.slice(1) : value;
}

/**
 * Error codes that show a comparison of the value: `:precondition-failed`, `:value-mismatch`, `"101: Compare failed"`,
 * `ConditionalCheckFailed`.
 */
function namesComparison(code: string): boolean {
  const words = code
    .replace(/([a-z])([A-Z])/g, '$1-$2')
    .toLowerCase()
    .replace(/[^a-z]+/g, '-');
  return /(?:^|-)(?:(?:cas|compare|comparison|check|condition|conditional|precondition)-(?:failed|failure|mismatch|not-met)|precondition|(?:value|version|revision|generation)-mismatch|did-not-match|not-equal)(?:-|$)/.test(
    words,
  );
}

/**
 * Returns why the operation failed: `:error`, or a keyword instead of the value (`:timed-out`). Null: no reason was
 * given.
 */
function errorCode(operation: JepsenOperation): string | null {
  const { error, value } = operation;
  const first = Array.isArray(error) ? (error[0] as Value | undefined) : error;
  if (first !== undefined && first !== null) return keyword(first) ?? show(error);
  return typeof value === 'string' && value.startsWith(':') ? keyword(value) : null;
}

/** Converts a set that was read (`#{1 2}`) to the list of its elements, as the set model expects. */
function elements(value: Value): Value {
  if (value === null || typeof value !== 'object' || Array.isArray(value)) return value;
  const items = (value as { readonly [key: string]: Value }).$set;
  return items === undefined ? value : items;
}

/** Micro-operations `[:r x nil]` as `["r", x, null]`. */
function plainTransaction(value: Value): Value {
  if (!Array.isArray(value)) return value;
  return value.map((micro: Value) => {
    if (!Array.isArray(micro) || typeof micro[0] !== 'string' || !micro[0].startsWith(':')) return micro;
    return [micro[0].slice(1), ...(micro.slice(1) as Value[])];
  });
}

function faultPhase(f: string): 'start' | 'end' | null {
  if (/^(?:start|kill|pause|break|partition)/.test(f)) return 'start';
  return /^(?:stop|heal|resume|recover|restart)/.test(f) ? 'end' : null;
}
