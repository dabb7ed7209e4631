/** The native class `Statement` of the `sqlite3` package. It follows the package's `src/statement.cc`. */
import { types } from 'node:util';
import { failure, firstKeyword, type Prepared, type Row, toJavaScript, type Value } from './prepared.ts';
import { asCallback, type Callback, type CallQueue, optionalCallback, queueOf, report, reportMisuse } from './sqlite3-database.ts';

/** A parameter's number (from 1) or name, and its value. An undefined value is not bound. */
type Binding = readonly [number | string, Value | undefined];

interface Call {
  readonly start: () => void;
  readonly callback: Callback | undefined;
}

function toValue(given: unknown): Value | undefined {
  if (typeof given === 'string' || given === null) return given;
  if (typeof given === 'number') return (given | 0) === given ? BigInt(given) : given;
  if (typeof given === 'boolean') return BigInt(given);
  if (ArrayBuffer.isView(given)) return Uint8Array.from(new Uint8Array(given.buffer, given.byteOffset, given.byteLength));
  if (types.isRegExp(given)) return String(given);
  if (types.isDate(given)) return Number(given);
  return typeof given === 'object' || typeof given === 'function' ? '[object Object]' : undefined;
}

function parseArguments(args: readonly unknown[]): { readonly bindings: readonly Binding[]; readonly callback: Callback | undefined } {
  const callback = asCallback(args.at(-1));
  const given = callback === undefined ? args : args.slice(0, -1);
  const [first] = given;
  const isValue = typeof first !== 'object' || first === null || types.isRegExp(first) || types.isDate(first) || ArrayBuffer.isView(first);
  if (isValue || Array.isArray(first))
    return { callback, bindings: Array.from(Array.isArray(first) ? first : given, (value, at) => [at + 1, toValue(value)]) };
  return { callback, bindings: Object.entries(first).map(([key, value]) => [/^\d+$/.test(key) ? Number(key) : key, toValue(value)]) };
}

export class Statement {
  readonly #database: object;
  readonly #queue: CallQueue;
  readonly #calls: Call[] = [];
  /** Null also for a text without a statement. */
  #prepared: Prepared | null = null;
  #isPrepared = false;
  #isLocked = true;
  #isFinalized = false;
  #values: Row = [];
  /** Where `get` continues. While it is open, the statement holds its locks. */
  #cursor: Iterator<Row> | null = null;
  #isDone = false;

  constructor(database: object, sql: unknown, given?: unknown) {
    this.#database = database;
    this.#queue = queueOf(database);
    if (typeof sql !== 'string') throw new TypeError('SQL query expected');
    if (given !== undefined && typeof given !== 'function') throw new TypeError('Callback expected');
    Object.defineProperty(this, 'sql', { value: sql });
    const callback = asCallback(given);
    const { connection } = this.#queue;
    const prepare = (): void => {
      if (firstKeyword(sql) === '') return;
      this.#prepared = connection.prepare(sql).prepared;
      connection.statements++;
    };
    const start = (): void =>
      this.#work(prepare, (error) => {
        this.#isPrepared = error === null;
        report(this, callback, error);
        if (error !== null) this.#finalize();
      });
    this.#queue.schedule({ start, callback, isExclusive: false });
  }

  #work(attempt: () => void, done: (error: Error | null) => void): void {
    this.#isLocked = true;
    this.#queue.pending++;
    this.#queue.connection.submit(attempt, (error) => {
      done(error);
      this.#isLocked = false;
      this.#queue.pending--;
      while (this.#isPrepared && !this.#isLocked && this.#calls.length > 0) this.#calls.shift()?.start();
      this.#queue.process();
    });
  }

  #schedule(call: Call): void {
    if (this.#isFinalized) this.#drop([call]);
    else if (!this.#isPrepared || this.#isLocked) this.#calls.push(call);
    else call.start();
  }

  /** If preparing failed, that error has been reported, and the calls get none. */
  #drop(calls: readonly Call[]): void {
    if (this.#isPrepared) reportMisuse(this, calls, 'Statement is already finalized');
  }

  #enqueue(callback: Callback | undefined, attempt: () => void, done: (error: Error | null) => void): this {
    this.#schedule({ start: () => this.#work(attempt, done), callback });
    return this;
  }

  #reset(): void {
    this.#cursor?.return?.();
    this.#cursor = null;
    this.#isDone = false;
  }

  /** Without bindings, those of the last call stay. */
  #bind(bindings: readonly Binding[]): void {
    if (bindings.length === 0) return;
    this.#reset();
    const names = this.#prepared?.parameters ?? [];
    const values: Value[] = [];
    this.#values = values;
    for (const [key, value] of bindings) {
      if (value === undefined) continue;
      const at = typeof key === 'number' ? key - 1 : names.indexOf(key);
      if (at < 0 || at >= names.length) throw failure('RANGE', 'column index out of range');
      values[at] = value;
    }
  }

  #execute<T>(step: (prepared: Prepared) => T): T {
    const prepared = this.#prepared;
    if (prepared === null) throw failure('MISUSE', 'not an error');
    return this.#queue.connection.execute(prepared, () => step(prepared));
  }

  #executeFromStart<T>(bindings: readonly Binding[], step: (prepared: Prepared) => T): T {
    this.#reset();
    this.#bind(bindings);
    const result = this.#execute(step);
    this.#isDone = true;
    return result;
  }

  #rows(bindings: readonly Binding[]): object[] {
    return this.#executeFromStart(bindings, (prepared) => prepared.all(this.#values).map((row) => toObject(prepared, row)));
  }

  #nextRow(prepared: Prepared): object[] {
    this.#cursor ??= prepared.iterate(this.#values);
    try {
      const next = this.#cursor.next();
      this.#isDone = next.done === true;
      return next.done === true ? [] : [toObject(prepared, next.value)];
    } catch (error) {
      this.#reset();
      throw error;
    }
  }

  bind(...args: unknown[]): this {
    const { bindings, callback } = parseArguments(args);
    return this.#enqueue(
      callback,
      () => this.#bind(bindings),
      (error) => report(this, callback, error),
    );
  }

  get(...args: unknown[]): this {
    const { bindings, callback } = parseArguments(args);
    let found: object[] = [];
    const attempt = (): void => {
      this.#bind(bindings);
      if (!this.#isDone) found = this.#execute((prepared) => this.#nextRow(prepared));
    };
    return this.#enqueue(callback, attempt, (error) => report(this, callback, error, ...found));
  }

  run(...args: unknown[]): this {
    const { bindings, callback } = parseArguments(args);
    let counts = {};
    const attempt = (): void => {
      const { changes, lastInsertRowid } = this.#executeFromStart(bindings, (prepared) => prepared.run(this.#values));
      counts = { lastID: lastInsertRowid, changes };
    };
    return this.#enqueue(callback, attempt, (error) => {
      if (callback !== undefined) Object.assign(this, counts);
      report(this, callback, error);
    });
  }

  all(...args: unknown[]): this {
    const { bindings, callback } = parseArguments(args);
    let rows: object[] = [];
    const attempt = (): void => {
      rows = this.#rows(bindings);
    };
    return this.#enqueue(callback, attempt, (error) => report(this, callback, error, rows));
  }

  each(...args: unknown[]): this {
    const complete = typeof args.at(-2) === 'function' ? asCallback(args.at(-1)) : undefined;
    const { bindings, callback } = parseArguments(complete === undefined ? args : args.slice(0, -1));
    let rows: object[] = [];
    const attempt = (): void => {
      rows = this.#rows(bindings);
    };
    return this.#enqueue(callback, attempt, (error) => {
      for (const row of rows) report(this, callback, null, row);
      if (error !== null) report(this, callback, error);
      report(this, complete, null, rows.length);
    });
  }

  reset(given?: unknown): this {
    const callback = optionalCallback(given, 0);
    return this.#enqueue(
      callback,
      () => this.#reset(),
      () => report(this, callback, null),
    );
  }

  finalize(given?: unknown): object {
    const callback = optionalCallback(given, 0);
    const start = (): void => {
      this.#finalize();
      callback?.call(this);
    };
    this.#schedule({ start, callback });
    return this.#database;
  }

  #finalize(): void {
    this.#isFinalized = true;
    this.#drop(this.#calls.splice(0));
    this.#reset();
    if (this.#prepared !== null) this.#queue.connection.statements--;
  }
}

const toObject = (prepared: Prepared, row: Row): object => prepared.named(row.map((value) => toJavaScript(value)));
