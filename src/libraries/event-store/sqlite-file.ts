/**
 * The SQLite file of a store, by `node:sqlite`: opening it, and running statements. A commit waits for the disk (WAL,
 * `synchronous=FULL`). Until SQLite 3.51.3 two connections could damage a file in WAL mode, so with older versions a store is
 * open in one place only.
 */
import { createHash } from 'node:crypto';
import { closeSync, existsSync, fsyncSync, openSync, realpathSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import { statOf } from '../../base/node/optional-files.ts';

/** `LCEV`: what the file says it is. */
const APPLICATION = 0x4c434556;
const FORMAT = 1;
const SAFE_TOGETHER = [3, 51, 3];
const BUSY_MS = 5000;
/** How long it waits for somebody who closes the file. */
const CLOSING_MS = 500;
const MAX_RETRY_MS = 8;
const MAX_STATEMENTS = 200;
/** File systems allow 255 bytes in a name. */
const MAX_LOCK_NAME = 120;

const tables = `
  CREATE TABLE events (
    position INTEGER PRIMARY KEY, stream TEXT NOT NULL, version INTEGER NOT NULL, type TEXT NOT NULL, time INTEGER NOT NULL,
    data TEXT NOT NULL, more TEXT, checksum INTEGER NOT NULL
  ) STRICT;
  CREATE INDEX events_of_stream ON events (stream);
  CREATE TABLE tags (tag TEXT NOT NULL, position INTEGER NOT NULL, PRIMARY KEY (tag, position)) STRICT, WITHOUT ROWID;
  CREATE TABLE documents (
    collection TEXT NOT NULL, name TEXT NOT NULL, document TEXT NOT NULL, PRIMARY KEY (collection, name)
  ) STRICT, WITHOUT ROWID;
  PRAGMA application_id = ${APPLICATION};
  PRAGMA user_version = ${FORMAT};`;

function sqlite(): typeof import('node:sqlite') {
  // Unlike `require`, this also works in a bundle. Node.js 20.12 has neither the function nor the module.
  const found = process.getBuiltinModule?.('node:sqlite');
  if (found === undefined)
    throw new LightconeError('LC_RUNTIME', `an event store in a file needs Node.js 22.18 or newer, not ${process.version}`);
  return found;
}

const isOlder = (version: string): boolean => {
  const numbers = version.split('.').map(Number);
  const at = SAFE_TOGETHER.findIndex((part, i) => part !== numbers[i]);
  return at >= 0 && (numbers[at] ?? 0) < (SAFE_TOGETHER[at] ?? 0);
};

/** SQLite's result code for a lock that somebody else has. */
const BUSY = 5;

/** SQLite's result codes that a user can do something about. */
const causes: { readonly [code: number]: readonly [code: 'LC_OVERLOADED' | 'LC_DISK_FULL' | 'LC_STORE' | 'LC_FILE', words: string] } = {
  [BUSY]: ['LC_OVERLOADED', 'is in use by another process'],
  8: ['LC_FILE', 'cannot be written: it is read-only'],
  11: ['LC_STORE', 'is damaged'],
  13: ['LC_DISK_FULL', 'has no space left on its disk; nothing of the transaction was written'],
  14: ['LC_FILE', 'cannot be opened: check the folder and its permissions'],
  26: ['LC_STORE', 'is not an event store: it is not a SQLite database'],
};

const isBusy = (error: unknown): boolean => error instanceof LightconeError && (Number(error.data.errcode) & 0xff) === BUSY;

const sizeOf = (path: string): number | undefined => statOf(path)?.size;

/** Creates an empty file that survives a power cut. If that fails, opening the store will say why. */
function createMarker(path: string): void {
  try {
    closeSync(openSync(path, 'a'));
    const folder = openSync(dirname(path), 'r');
    try {
      fsyncSync(folder);
    } finally {
      closeSync(folder);
    }
  } catch {}
}

export interface FileOptions {
  /** Nobody else can open the file in the meantime. */
  readonly alone?: boolean;
  /** Refuses a file without a store instead of creating one. */
  readonly mustExist?: boolean;
}

export class SqliteFile {
  readonly path: string;
  /** `:memory:`. */
  readonly isPrivate: boolean;
  readonly isAlone: boolean;
  readonly #database: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();

  constructor(path: string, { alone = isOlder(process.versions.sqlite ?? '0'), mustExist = false }: FileOptions = {}) {
    this.path = path;
    this.isPrivate = path === ':memory:';
    this.isAlone = alone;
    const { DatabaseSync } = sqlite();
    // An empty file is a store that was lost, unless this marker says that somebody began to create it.
    const marker = `${path}-creating`;
    if (sizeOf(path) === 0 && !existsSync(marker) && sizeOf(path) === 0)
      throw this.#refusal('is empty: restore it from a backup, or remove it to start a new store');
    const isNew = sizeOf(path) === undefined && !this.isPrivate && !path.startsWith('file:');
    if (isNew && mustExist) throw new LightconeError('LC_FILE', `${path} cannot be read: there is no such file`, { path });
    if (isNew) createMarker(marker);
    this.#database = this.#explained(() => new DatabaseSync(path, { timeout: alone ? CLOSING_MS : BUSY_MS }));
    try {
      this.#explained(() => this.#prepare(mustExist));
      this.#database.exec('PRAGMA busy_timeout = 0');
      if (existsSync(marker)) rmSync(marker, { force: true });
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  get isInTransaction(): boolean {
    return this.#database.isTransaction;
  }

  rows(text: string, ...parameters: readonly SQLInputValue[]): readonly (readonly unknown[])[] {
    const all = (): readonly (readonly unknown[])[] =>
      this.#statement(text).all(...parameters) as unknown as readonly (readonly unknown[])[];
    try {
      return this.#explained(all);
    } catch (error) {
      // A read waits only while another process recovers the log or closes the file.
      if (!isBusy(error) || this.isAlone) throw error;
      this.#database.exec(`PRAGMA busy_timeout = ${BUSY_MS}`);
      try {
        return this.#explained(all);
      } finally {
        this.#database.exec('PRAGMA busy_timeout = 0');
      }
    }
  }

  /** The first value of the first row; 0 if there is none. */
  number(text: string, ...parameters: readonly SQLInputValue[]): number {
    return (this.rows(text, ...parameters)[0]?.[0] as number | null | undefined) ?? 0;
  }

  run(text: string, ...parameters: readonly SQLInputValue[]): void {
    try {
      this.#statement(text).run(...parameters);
    } catch (error) {
      throw this.#explain(error);
    }
  }

  /**
   * Takes the write lock. SQLite's own waiting would block the event loop, and with it another store of this process that
   * holds the lock.
   */
  async beginWriting(): Promise<void> {
    for (let waited = 0, pause = 1; ; waited += pause, pause = Math.min(2 * pause, MAX_RETRY_MS)) {
      try {
        return this.run('BEGIN IMMEDIATE');
      } catch (error) {
        if (!isBusy(error) || waited >= BUSY_MS) throw error;
      }
      await sleep(pause);
    }
  }

  /** Locks an empty file beside the store, or returns null if somebody else has. The lock ends with the process, however that ends. */
  tryLock(name: string): { close(): void } | null {
    if (this.isPrivate) return { close() {} };
    const { DatabaseSync } = sqlite();
    // Two paths to one store must lead to one lock.
    const store = existsSync(this.path) ? realpathSync(this.path) : this.path;
    const encoded = encodeURIComponent(name);
    const short = encoded.length <= MAX_LOCK_NAME ? encoded : createHash('sha256').update(name).digest('hex');
    const lock = this.#explained(() => new DatabaseSync(`${store}-${short}.lock`));
    try {
      lock.exec('BEGIN EXCLUSIVE');
      return lock;
    } catch (error) {
      lock.close();
      if ((error as { readonly errcode?: number }).errcode === BUSY) return null;
      throw this.#explain(error);
    }
  }

  close(): void {
    if (this.#database.isOpen) this.#database.close();
  }

  #prepare(mustExist: boolean): void {
    if (this.isAlone) this.#database.exec('PRAGMA locking_mode = EXCLUSIVE');
    // What is not an event store stays as it is, its journal mode included.
    const wasEmpty = this.#isEmpty;
    if (wasEmpty && mustExist) throw this.#refusal('has no event store');
    if (!wasEmpty) this.#refuseOthers();
    this.#database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL');
    if (!wasEmpty && !this.isAlone) return;
    this.#database.exec('BEGIN IMMEDIATE');
    if (this.#isEmpty) this.#database.exec(tables);
    this.#database.exec('COMMIT');
  }

  get #isEmpty(): boolean {
    return this.rows('SELECT 1 FROM sqlite_schema').length === 0;
  }

  #refuseOthers(): void {
    const format = this.number('PRAGMA user_version');
    if (this.number('PRAGMA application_id') !== APPLICATION) throw this.#refusal('is a SQLite database, but no event store');
    if (format > FORMAT) throw this.#refusal(`has format ${format}, and this version reads up to ${FORMAT}: update lightcone`);
  }

  #statement(text: string): StatementSync {
    let statement = this.#statements.get(text);
    if (statement === undefined) {
      if (this.#statements.size >= MAX_STATEMENTS) this.#statements.clear();
      statement = this.#database.prepare(text);
      statement.setReturnArrays(true);
      this.#statements.set(text, statement);
    }
    return statement;
  }

  #refusal(words: string): LightconeError {
    return new LightconeError('LC_STORE', `${this.path} ${words}`, { path: this.path });
  }

  #explained<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw this.#explain(error);
    }
  }

  /** Turns an error of SQLite into one that says what to do. */
  #explain(error: unknown): unknown {
    const { errcode, message } = error as { readonly errcode?: number; readonly message: string };
    if (errcode === undefined) return error;
    if (this.isAlone && (errcode & 0xff) === BUSY) {
      const why = `SQLite ${process.versions.sqlite} can damage a file that two open at once`;
      return new LightconeError(
        'LC_OVERLOADED',
        `${this.path} is open elsewhere, and ${why}: close it there, or use Node.js 24`,
        {},
        error,
      );
    }
    const [code, words] = causes[errcode & 0xff] ?? ['LC_UNCERTAIN', `failed (${message}): what was being written may be there or not`];
    return new LightconeError(code, `${this.path} ${words}`, { path: this.path, errcode }, error);
  }
}
