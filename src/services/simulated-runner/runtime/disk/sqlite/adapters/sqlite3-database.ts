/** The native class `Database` of the `sqlite3` package. The rules of its queue are those of the package's `src/database.cc`. */
import { resolve } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { type Life, refuse } from '../../../process/life.ts';
import { failure, firstKeyword, openDatabase } from './prepared.ts';
import { Sqlite3Connection, sqlite3Error } from './sqlite3-connection.ts';

export type Callback = (this: object, ...args: unknown[]) => unknown;

export const OPEN_FLAGS = {
  OPEN_READONLY: 0x1,
  OPEN_READWRITE: 0x2,
  OPEN_CREATE: 0x4,
  OPEN_URI: 0x40,
  OPEN_FULLMUTEX: 0x10000,
  OPEN_SHAREDCACHE: 0x20000,
  OPEN_PRIVATECACHE: 0x40000,
} as const;
const DEFAULT_MODE = OPEN_FLAGS.OPEN_READWRITE | OPEN_FLAGS.OPEN_CREATE | OPEN_FLAGS.OPEN_FULLMUTEX;

export const asCallback = (given: unknown): Callback | undefined => (typeof given === 'function' ? (given as Callback) : undefined);

export function optionalCallback(given: unknown, position: number): Callback | undefined {
  if (given !== undefined && typeof given !== 'function') throw new TypeError(`Argument ${position} must be a function`);
  return asCallback(given);
}

/** The package's JavaScript adds the methods of EventEmitter to both classes. */
const emit = (target: object, ...args: unknown[]): void => void Reflect.apply(Reflect.get(target, 'emit'), target, args);

/** Without a callback, an error becomes an event. */
export function report(target: object, callback: Callback | undefined, error: Error | null, ...results: unknown[]): void {
  if (error === null) callback?.call(target, null, ...results);
  else if (callback === undefined) emit(target, 'error', error);
  else callback.call(target, error);
}

/** Fails calls that can no longer run. It emits the error only if none of them has a callback. */
export function reportMisuse(target: object, calls: readonly { readonly callback: Callback | undefined }[], message: string): void {
  const error = sqlite3Error(failure('MISUSE', message));
  const callbacks = calls.flatMap(({ callback }) => callback ?? []);
  for (const callback of callbacks) callback.call(target, error);
  if (calls.length > 0 && callbacks.length === 0) emit(target, 'error', error);
}

function openFile(life: Life, filename: string, mode: number): DatabaseSync {
  const has = (flag: keyof typeof OPEN_FLAGS): boolean => (mode & OPEN_FLAGS[flag]) !== 0;
  if (has('OPEN_SHAREDCACHE')) throw refuse(life.name, 'a shared cache of SQLite', 'open each database by itself');
  if (![1, 2, 6].includes(mode & 7)) throw failure('MISUSE', 'bad parameter or other API misuse');
  const options = { readOnly: has('OPEN_READONLY'), enableForeignKeyConstraints: false, enableDoubleQuotedStringLiterals: true };
  if (filename === '' || filename === ':memory:' || (has('OPEN_URI') && filename.startsWith('file:')))
    return openDatabase(filename, options);
  if (has('OPEN_CREATE')) return openDatabase(resolve(filename), options);
  if (!process.getBuiltinModule('node:fs').existsSync(filename)) throw failure('CANTOPEN', 'unable to open database file');
  return openDatabase(`${pathToFileURL(resolve(filename)).href}?mode=rw`, options);
}

interface Call {
  readonly start: () => void;
  readonly callback: Callback | undefined;
  /** It waits for all work before it, and all later calls wait for it. */
  readonly isExclusive: boolean;
}

/** Decides when the calls of a database start. */
export class CallQueue {
  readonly connection: Sqlite3Connection;
  isOpen = false;
  isSerial = false;
  /** The pieces of work that have started and not ended. */
  pending = 0;
  readonly #owner: object;
  readonly #calls: Call[] = [];
  /** The last call was exclusive. It stays set after `close`. */
  #isLocked = false;

  constructor(owner: object, connection: Sqlite3Connection) {
    this.#owner = owner;
    this.connection = connection;
  }

  schedule(call: Call): void {
    const isExclusive = call.isExclusive || this.isSerial;
    if (!this.isOpen && this.#isLocked) reportMisuse(this.#owner, [call], 'Database is closed');
    else if (!this.isOpen || ((this.#isLocked || isExclusive) && this.pending > 0)) this.#calls.push({ ...call, isExclusive });
    else {
      this.#isLocked = call.isExclusive;
      call.start();
    }
  }

  process(): void {
    if (!this.isOpen && this.#isLocked) reportMisuse(this.#owner, this.#calls.splice(0), 'Database handle is closed');
    while (this.isOpen && (!this.#isLocked || this.pending === 0)) {
      const [call] = this.#calls;
      if (call === undefined || (call.isExclusive && this.pending > 0)) return;
      this.#calls.shift();
      this.#isLocked = call.isExclusive;
      call.start();
      if (this.#isLocked) return;
    }
  }
}

const queues = new WeakMap<object, CallQueue>();

export function queueOf(database: unknown): CallQueue {
  const queue = queues.get(database as object);
  if (queue === undefined) throw new TypeError('Database object expected');
  return queue;
}

export class Database {
  readonly #queue: CallQueue;
  readonly #connection: Sqlite3Connection;

  constructor(life: Life, filename: unknown, rest: readonly unknown[]) {
    if (typeof filename !== 'string') throw new TypeError('String expected');
    const hasMode = Number.isInteger(rest[0]);
    const mode = hasMode ? Number(rest[0]) : DEFAULT_MODE;
    Object.defineProperties(this, { filename: { value: filename }, mode: { value: mode } });
    this.#connection = new Sqlite3Connection(life);
    this.#queue = new CallQueue(this, this.#connection);
    queues.set(this, this.#queue);
    this.#connection.submit(
      () => this.#connection.open(openFile(life, filename, mode)),
      (error) => this.#changed('open', asCallback(rest[hasMode ? 1 : 0]), error),
    );
  }

  #changed(event: 'open' | 'close', callback: Callback | undefined, error: Error | null): void {
    if (error === null) this.#queue.isOpen = event === 'open';
    report(this, callback, error);
    if (error !== null) return;
    emit(this, event);
    this.#queue.process();
  }

  #exclusive(callback: Callback | undefined, attempt: () => void, done: (error: Error | null) => void): this {
    const start = (): void => {
      this.#queue.pending++;
      this.#connection.submit(attempt, (error) => {
        this.#queue.pending--;
        done(error);
      });
    };
    this.#queue.schedule({ start, callback, isExclusive: true });
    return this;
  }

  get open(): boolean {
    return this.#queue.isOpen;
  }

  close(given?: unknown): this {
    const callback = optionalCallback(given, 0);
    return this.#exclusive(
      callback,
      () => this.#connection.close(),
      (error) => this.#changed('close', callback, error),
    );
  }

  exec(sql: unknown, given?: unknown): this {
    if (typeof sql !== 'string') throw new TypeError('Argument 0 must be a string');
    const callback = optionalCallback(given, 1);
    // After a wait for a lock, it continues with the statement that had to wait.
    let remaining = sql;
    const attempt = (): void => {
      while (firstKeyword(remaining) !== '') {
        const { prepared, rest } = this.#connection.prepare(remaining);
        this.#connection.execute(prepared, () => prepared.all([]));
        remaining = rest;
      }
    };
    return this.#exclusive(callback, attempt, (error) => {
      report(this, callback, error);
      this.#queue.process();
    });
  }

  wait(given?: unknown): this {
    const callback = optionalCallback(given, 0);
    const start = (): void => {
      report(this, callback, null);
      this.#queue.process();
    };
    this.#queue.schedule({ start, callback, isExclusive: true });
    return this;
  }

  #setSerial(isSerial: boolean, callback: Callback | undefined): this {
    const before = this.#queue.isSerial;
    this.#queue.isSerial = isSerial;
    if (callback !== undefined) {
      callback.call(this);
      this.#queue.isSerial = before;
    }
    this.#queue.process();
    return this;
  }

  serialize(given?: unknown): this {
    return this.#setSerial(true, optionalCallback(given, 0));
  }

  parallelize(given?: unknown): this {
    return this.#setSerial(false, optionalCallback(given, 0));
  }

  configure(option: unknown, value: unknown): this {
    const isEvent = option === 'trace' || option === 'profile' || option === 'change';
    // Removing listeners switches the event off, which it is already.
    if (isEvent && value === false) return this;
    if (isEvent || option === 'limit') throw this.#refuse(isEvent ? `the event '${option}'` : "configure('limit')");
    if (option !== 'busyTimeout') throw new TypeError(`${String(option)} is not a valid configuration option`);
    if (typeof value !== 'number') throw new TypeError('Value must be an integer');
    const start = (): void => {
      this.#connection.busyTimeoutMs = Math.max(0, value | 0);
    };
    this.#queue.schedule({ start, callback: undefined, isExclusive: false });
    this.#queue.process();
    return this;
  }

  interrupt(): never {
    throw this.#refuse('interrupt()');
  }

  loadExtension(): never {
    throw this.#refuse('loadExtension()');
  }

  #refuse(what: string): Error {
    return refuse(this.#connection.life.name, `${what} of sqlite3`, 'leave it out');
  }
}
