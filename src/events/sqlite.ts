/**
 * Events in one file, by `node:sqlite`. A commit waits for the disk (WAL, `synchronous=FULL`). Until SQLite 3.51.3 two
 * connections could damage a file in WAL mode, so with older versions a store is open in one place only.
 */
import { createRequire } from 'node:module';
import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite';
import { LightconeError } from '../core/index.ts';
import type { Event, Filter, Recorded, Span } from './event.ts';
import type { Connection } from './serial-engine.ts';
import { byPosition, pageOf } from './sql-page.ts';
import { checksum, encode, json, recorded, type StoredRow } from './stored-row.ts';

/** `LCEV`: what the file says it is. */
const APPLICATION = 0x4c434556;
const FORMAT = 1;
const SAFE_TOGETHER = [3, 51, 3];
const BUSY_MS = 5000;
/** How long it waits for somebody who closes the file. */
const CLOSING_MS = 500;
/** How often it looks whether another process has written. */
const LOOK_MS = 50;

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
  try {
    return createRequire(import.meta.url)('node:sqlite');
  } catch (error) {
    throw new LightconeError('LC_RUNTIME', `an event store in a file needs Node.js 22.18 or newer, not ${process.version}`, {}, error);
  }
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

export class SqliteConnection implements Connection {
  readonly #path: string;
  readonly #database: DatabaseSync;
  readonly #now: () => number;
  readonly #alone: boolean;
  readonly #statements = new Map<string, StatementSync>();
  readonly #claims = new Map<string, DatabaseSync>();

  /** `alone`: nobody else can open the file in the meantime. */
  constructor(path: string, now: () => number, alone = isOlder(process.versions.sqlite ?? '0')) {
    this.#path = path;
    this.#now = now;
    this.#alone = alone;
    const { DatabaseSync } = sqlite();
    this.#database = this.#explained(() => new DatabaseSync(path, { timeout: alone ? CLOSING_MS : BUSY_MS }));
    try {
      this.#explained(() => this.#prepareFile());
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  async read(filter: Filter, span: Span, limit: number): Promise<readonly Recorded[]> {
    const { text, parameters } = pageOf(filter, span, byPosition(span), limit);
    return (this.#rows(text, ...parameters) as readonly StoredRow[]).map(recorded);
  }

  async version(stream: string): Promise<number> {
    return this.#number('SELECT version FROM events WHERE stream = ? ORDER BY position DESC LIMIT 1', stream);
  }

  async head(): Promise<number> {
    return this.#number('SELECT max(position) FROM events');
  }

  async document(collection: string, name: string): Promise<unknown> {
    const [row] = this.#rows('SELECT document FROM documents WHERE collection = ? AND name = ?', collection, name);
    return row === undefined ? undefined : JSON.parse(row[0] as string);
  }

  async documents(collection: string, after: string, limit: number): Promise<readonly (readonly [string, unknown])[]> {
    const text = 'SELECT name, document FROM documents WHERE collection = ? AND name > ? ORDER BY name LIMIT ?';
    return (this.#rows(text, collection, after, limit) as readonly [string, string][]).map(([name, value]) => [name, JSON.parse(value)]);
  }

  async append(stream: string, version: number, events: readonly Event[]): Promise<readonly Recorded[]> {
    const [last] = this.#rows('SELECT position, time, checksum FROM events ORDER BY position DESC LIMIT 1');
    const [before, lastTime, lastSum] = (last ?? [0, 0, 0]) as [number, number, number];
    const time = Math.max(lastTime, this.#now());
    const insert = this.#statement('INSERT INTO events VALUES (?, ?, ?, ?, ?, ?, ?, ?)');
    const tagged = this.#statement('INSERT INTO tags VALUES (?, ?)');
    let sum = lastSum;
    return this.#explained(() =>
      events.map((event, i) => {
        const place = { position: before + i + 1, stream, version: version + i + 1, time };
        const [data, more] = encode(event);
        sum = checksum([place.position, stream, place.version, event.type, time, data, more], sum);
        insert.run(place.position, stream, place.version, event.type, time, data, more, sum);
        if (event.tags !== undefined) for (const tag of new Set(event.tags)) tagged.run(tag, place.position);
        return { ...event, ...place };
      }),
    );
  }

  async put(collection: string, name: string, document: unknown): Promise<void> {
    if (document === undefined) this.#run('DELETE FROM documents WHERE collection = ? AND name = ?', collection, name);
    else this.#run('INSERT OR REPLACE INTO documents VALUES (?, ?, ?)', collection, name, json(document, `the document ${name}`));
  }

  async clear(collection: string): Promise<void> {
    this.#run('DELETE FROM documents WHERE collection = ?', collection);
  }

  /** Events as they are stored, each with its checksum at the end. */
  rows(after: number, limit: number): readonly (readonly unknown[])[] {
    return this.#rows('SELECT * FROM events WHERE position > ? ORDER BY position LIMIT ?', after, limit);
  }

  /** What is wrong with the file apart from the events themselves, or null. */
  structure(): string | null {
    const [found] = this.#rows('PRAGMA integrity_check(1)')[0] ?? [];
    if (found !== 'ok') return String(found);
    const [untagged] = this.#rows(`SELECT position FROM events, json_each(more, '$.tags') AS own WHERE NOT EXISTS
      (SELECT 1 FROM tags WHERE tags.tag = own.value AND tags.position = events.position) LIMIT 1`);
    return untagged === undefined ? null : `the event at position ${untagged[0]} is not found by its tags`;
  }

  begin(): void {
    this.#run('BEGIN IMMEDIATE');
  }

  commit(): void {
    this.#run('COMMIT');
  }

  rollback(): void {
    if (this.#database.isTransaction) this.#run('ROLLBACK');
  }

  /** `BEGIN IMMEDIATE` waits for other writers, so there is no race. */
  lostRace(): boolean {
    return false;
  }

  /** The lock of an empty file beside the store. It ends with the process, however that ends. */
  async claim(name: string): Promise<boolean> {
    const { DatabaseSync } = sqlite();
    const lock = new DatabaseSync(`${this.#path}-${encodeURIComponent(name)}.lock`);
    try {
      lock.exec('BEGIN EXCLUSIVE');
      this.#claims.set(name, lock);
      return true;
    } catch (error) {
      lock.close();
      if ((error as { readonly errcode?: number }).errcode === BUSY) return false;
      throw error;
    }
  }

  async release(name: string): Promise<void> {
    this.#claims.get(name)?.close();
    this.#claims.delete(name);
  }

  watch(changed: () => void): () => void {
    const current = (): unknown => this.#rows('PRAGMA data_version')[0]?.[0];
    let last = current();
    const timer = setInterval(() => {
      const before = last;
      last = current();
      if (last !== before) changed();
    }, LOOK_MS);
    return () => clearInterval(timer);
  }

  close(): void {
    for (const lock of this.#claims.values()) lock.close();
    this.#claims.clear();
    if (this.#database.isOpen) this.#database.close();
  }

  #prepareFile(): void {
    if (this.#alone) this.#database.exec('PRAGMA locking_mode = EXCLUSIVE');
    // What is not an event store stays as it is, its journal mode included.
    this.#refuseOthers();
    this.#database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; BEGIN IMMEDIATE');
    if (this.#isEmpty) this.#database.exec(tables);
    this.#database.exec('COMMIT');
  }

  get #isEmpty(): boolean {
    return this.#rows('SELECT 1 FROM sqlite_schema').length === 0;
  }

  #refuseOthers(): void {
    if (this.#isEmpty) return;
    const format = this.#number('PRAGMA user_version');
    if (this.#number('PRAGMA application_id') !== APPLICATION) throw this.#refusal('is a SQLite database, but no event store');
    if (format > FORMAT) throw this.#refusal(`has format ${format}, and this version reads up to ${FORMAT}: update lightcone`);
  }

  #statement(text: string): StatementSync {
    let statement = this.#statements.get(text);
    if (statement === undefined) {
      statement = this.#database.prepare(text);
      statement.setReturnArrays(true);
      this.#statements.set(text, statement);
    }
    return statement;
  }

  #rows(text: string, ...parameters: SQLInputValue[]): readonly (readonly unknown[])[] {
    return this.#explained(() => this.#statement(text).all(...parameters) as unknown as readonly (readonly unknown[])[]);
  }

  /** The first value of the first row; 0 if there is none. */
  #number(text: string, ...parameters: SQLInputValue[]): number {
    return (this.#rows(text, ...parameters)[0]?.[0] as number | null | undefined) ?? 0;
  }

  #run(text: string, ...parameters: SQLInputValue[]): void {
    this.#explained(() => this.#statement(text).run(...parameters));
  }

  #refusal(words: string): LightconeError {
    return new LightconeError('LC_STORE', `${this.#path} ${words}`, { path: this.#path });
  }

  /** Turns an error of SQLite into one that says what to do. */
  #explained<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      const { errcode, message } = error as { readonly errcode?: number; readonly message: string };
      if (errcode === undefined) throw error;
      if (this.#alone && (errcode & 0xff) === BUSY) {
        const why = `SQLite ${process.versions.sqlite} can damage a file that two open at once`;
        throw new LightconeError(
          'LC_OVERLOADED',
          `${this.#path} is open elsewhere, and ${why}: close it there, or use Node.js 24`,
          {},
          error,
        );
      }
      const [code, words] = causes[errcode & 0xff] ?? ['LC_UNCERTAIN', `failed (${message}): what was being written may be there or not`];
      throw new LightconeError(code, `${this.#path} ${words}`, { path: this.#path, errcode }, error);
    }
  }
}
