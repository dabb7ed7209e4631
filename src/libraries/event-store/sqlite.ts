/**
 * Events in one SQLite file, in the order of their positions. Each checksum continues the one before it, and the last position
 * is recorded apart from the events, so an event that was altered or removed is noticed, also at the end.
 */
import { crc32 } from 'node:zlib';
import type { Restoring, View } from './capabilities.ts';
import { STORE } from './collections.ts';
import type { Event, Filter, Recorded, Span } from './event.ts';
import { encodeDocument } from './json-value.ts';
import { Pacer } from './pacer.ts';
import type { Connection } from './serial-engine.ts';
import { type Dialect, needsScan, pageOf, rowColumns, sql } from './sql-page.ts';
import { type FileOptions, SqliteFile } from './sqlite-file.ts';
import { checkedText, checksum, damaged, describeAltered, encode, placed, recorded, type StoredRow, UNCHECKED } from './stored-row.ts';

/** How often it looks whether another process has written. */
const LOOK_MS = 50;
/** One statement scans at most this many positions, because it blocks the event loop. */
const SCAN_WINDOW = 20_000;
const RECHAIN_PAGE = 1000;
const RECORDED_END = `SELECT CAST(document AS INTEGER) FROM documents WHERE collection = '${STORE}' AND name = 'end'`;

export type CheckedRow = readonly [...StoredRow, checksum: number];

const dialect: Dialect = {
  schema: '',
  columns: rowColumns,
  order: ['position'],
  streamOrder: 'position',
  range: (table, { after, upTo }) => [
    ...(after === undefined ? [] : [sql(`${table}.position > ?`, after)]),
    ...(upTo === undefined ? [] : [sql(`${table}.position <= ?`, upTo)]),
  ],
};

/** `before`: the checksum of the previous event. */
export function isIntact(row: CheckedRow, before: number): boolean {
  const [position, stream, version, type, time, data, more, stored] = row;
  if (stored === UNCHECKED || before === UNCHECKED || checksum(row, before >>> 0) === stored) return true;
  // SQLite stores the number 42 as the text "42.0".
  const asGiven = (name: string): string => name.replace(/^(-?\d+)\.0$/, '$1');
  return checksum([position, asGiven(stream), version, type, time, data, more], before >>> 0) === stored;
}

export class SqliteConnection implements Connection, Restoring {
  readonly #file: SqliteFile;
  readonly #now: () => number;
  readonly #claims = new Map<string, { close(): void }>();
  /** The lowest position whose checksum an import has still to chain. */
  #unchained = Number.POSITIVE_INFINITY;

  constructor(path: string, now: () => number, options?: FileOptions) {
    this.#file = new SqliteFile(path, options);
    this.#now = now;
  }

  async read(filter: Filter, span: Span, limit: number): Promise<readonly Recorded[]> {
    if (!needsScan(filter)) return this.#readPage(filter, span, limit);
    const end = Math.min(span.upTo ?? Number.POSITIVE_INFINITY, await this.head());
    const pacer = new Pacer();
    let found: readonly Recorded[] = [];
    for (let after = span.after ?? 0; after < end && found.length < limit; await pacer.yieldIfDue()) {
      const upTo = Math.min(end, this.#file.number('SELECT min(position) FROM events WHERE position > ?', after) + SCAN_WINDOW);
      found = found.concat(this.#readPage(filter, { ...span, after, upTo }, limit - found.length));
      after = upTo;
    }
    return found;
  }

  async version(stream: string): Promise<number> {
    return this.#file.number('SELECT version FROM events WHERE stream = ? ORDER BY position DESC LIMIT 1', stream);
  }

  async head(): Promise<number> {
    return this.#file.number('SELECT max(position) FROM events');
  }

  async countAfter(position: number, limit: number): Promise<number> {
    return this.#file.number('SELECT count(*) FROM (SELECT 1 FROM events WHERE position > ? LIMIT ?)', position, limit);
  }

  async document(collection: string, name: string): Promise<unknown> {
    const [row] = this.#file.rows('SELECT document FROM documents WHERE collection = ? AND name = ?', collection, name);
    return row === undefined ? undefined : this.#parseDocument(name, row[0] as string);
  }

  async documents(collection: string, after: string, limit: number): Promise<readonly (readonly [string, unknown])[]> {
    const text = 'SELECT name, document FROM documents WHERE collection = ? AND name > ? ORDER BY name LIMIT ?';
    const rows = this.#file.rows(text, collection, after, limit) as readonly [string, string][];
    return rows.map(([name, value]) => [name, this.#parseDocument(name, value)]);
  }

  async append(stream: string, version: number, events: readonly Event[]): Promise<readonly Recorded[]> {
    if (events.length === 0) return [];
    const [[lastPosition, lastTime, lastSum, streamTime, end] = []] = this.#file.rows(
      `SELECT position, time, checksum, (SELECT time FROM events WHERE stream = ? ORDER BY position DESC LIMIT 1), (${RECORDED_END})
       FROM (SELECT 1) LEFT JOIN (SELECT position, time, checksum FROM events ORDER BY position DESC LIMIT 1)`,
      stream,
    ) as readonly (readonly (number | null)[])[];
    const before = Math.max(lastPosition ?? 0, end ?? 0);
    const time = Math.max(lastTime ?? 0, streamTime ?? 0, Math.floor(this.#now()));
    // After lost events the chain stays broken, and their positions are not used again.
    let sum = before > (lastPosition ?? 0) ? before : (lastSum ?? 0);
    const appended = events.map((event, i) => {
      const [data, more] = encode(event);
      sum = this.#insert(event, [before + i + 1, stream, version + i + 1, event.type, time, data, more], sum);
      return placed(event, before + i + 1, stream, version + i + 1, time);
    });
    this.#recordEnd(before + events.length);
    return appended;
  }

  async put(collection: string, name: string, document: unknown): Promise<void> {
    if (document === undefined) this.#file.run('DELETE FROM documents WHERE collection = ? AND name = ?', collection, name);
    else this.#file.run('INSERT OR REPLACE INTO documents VALUES (?, ?, ?)', collection, name, encodeDocument(name, document).text);
  }

  async clear(collection: string): Promise<void> {
    this.#file.run('DELETE FROM documents WHERE collection = ?', collection);
  }

  async lastUsedPosition(): Promise<number> {
    return Math.max(await this.head(), this.#file.number(RECORDED_END));
  }

  async positionBefore(position: number): Promise<number> {
    return this.#file.number('SELECT max(position) FROM events WHERE position < ?', position);
  }

  async restore(events: readonly Recorded[]): Promise<void> {
    let last = await this.head();
    let sum = this.#checksumBefore(last + 1);
    for (const event of events) {
      const { position, stream, version, type, time } = event;
      if (position < last) this.#unchained = Math.min(this.#unchained, position);
      sum = this.#insert(event, [position, stream, version, type, time, ...encode(event)], sum);
      last = Math.max(last, position);
    }
    this.#recordEnd(last);
  }

  async finishRestore(): Promise<boolean> {
    const from = this.#unchained;
    this.#unchained = Number.POSITIVE_INFINITY;
    if (from === Number.POSITIVE_INFINITY) return true;
    let sum = this.#checksumBefore(from);
    for (let rows = this.rows(from - 1, RECHAIN_PAGE); rows.length > 0; rows = this.rows(Number(rows.at(-1)?.[0]), RECHAIN_PAGE))
      for (const row of rows) {
        sum = checksum(row, sum >>> 0);
        this.#file.run('UPDATE events SET checksum = ? WHERE position = ?', sum, row[0]);
      }
    return false;
  }

  /** Events as they are stored. */
  rows(after: number, limit: number): readonly CheckedRow[] {
    const text = `SELECT ${rowColumns} FROM events WHERE position > ? ORDER BY position LIMIT ?`;
    return this.#file.rows(text, after, limit) as readonly CheckedRow[];
  }

  hasTag(tag: string, position: number): boolean {
    return this.#file.number('SELECT 1 FROM tags WHERE tag = ? AND position = ?', tag, position) === 1;
  }

  /** What is wrong with the file apart from the events themselves, or null. */
  structureProblem(): string | null {
    const [found] = this.#file.rows('PRAGMA integrity_check(1)')[0] ?? [];
    if (found !== 'ok') return String(found);
    const [stray] = this.#file.rows('SELECT position, tag FROM tags WHERE position NOT IN (SELECT position FROM events) LIMIT 1');
    return this.#lostEnd() ?? (stray === undefined ? null : `the event at position ${stray[0]} is missing, which had the tag ${stray[1]}`);
  }

  /** A second connection in a read transaction. Where only one may be open, there is none. */
  async view(): Promise<View | undefined> {
    if (this.#file.isAlone || this.#file.isPrivate) return undefined;
    const other = new SqliteConnection(this.#file.path, this.#now, { mustExist: true });
    other.beginReading();
    return other;
  }

  async checkComplete(): Promise<void> {
    const problem = this.#lostEnd();
    if (problem !== null) throw damaged(this.#file.path, problem);
  }

  /** From here on, the connection sees the store as it is now. */
  beginReading(): void {
    this.#file.run('BEGIN');
    this.#file.rows('SELECT 1 FROM events LIMIT 1');
  }

  begin(): Promise<void> {
    return this.#file.beginWriting();
  }

  commit(): void {
    this.#file.run('COMMIT');
  }

  rollback(): void {
    if (this.#file.isInTransaction) this.#file.run('ROLLBACK');
  }

  async claim(name: string): Promise<boolean> {
    const lock = this.#file.tryLock(name);
    if (lock !== null) this.#claims.set(name, lock);
    return lock !== null;
  }

  async release(name: string): Promise<void> {
    this.#claims.get(name)?.close();
    this.#claims.delete(name);
  }

  watch(changed: () => void): () => void {
    const current = (): unknown => {
      try {
        return this.#file.rows('PRAGMA data_version')[0]?.[0];
      } catch (error) {
        // Thrown from a timer, it would end the process. The readers that this wakes meet the error themselves.
        return error;
      }
    };
    let last = current();
    const timer = setInterval(() => {
      const before = last;
      last = current();
      if (last !== before) changed();
    }, LOOK_MS);
    return () => clearInterval(timer);
  }

  async close(): Promise<void> {
    for (const lock of this.#claims.values()) lock.close();
    this.#claims.clear();
    this.#file.close();
  }

  #readPage(filter: Filter, span: Span, limit: number): readonly Recorded[] {
    const { text, parameters } = pageOf(filter, span, dialect, limit);
    const rows = this.#file.rows(text, ...parameters) as readonly CheckedRow[];
    for (let start = 0, end = 1; start < rows.length; end++) {
      if (rows[end]?.[0] === (rows[end - 1] as CheckedRow)[0] + 1) continue;
      this.#checkRun(rows.slice(start, end));
      start = end;
    }
    return rows.map(recorded);
  }

  /** The checksums are chained, so one computation checks a run of neighbours. */
  #checkRun(rows: readonly CheckedRow[]): void {
    let before = this.#checksumBefore((rows[0] as CheckedRow)[0]);
    if (crc32(rows.map(checkedText).join(''), before >>> 0) === rows.at(-1)?.[7]) return;
    for (const row of rows) {
      if (!isIntact(row, before)) throw damaged(this.#file.path, `${describeAltered(row)}, or one before it is missing`);
      before = row[7];
    }
  }

  #checksumBefore(position: number): number {
    return this.#file.number('SELECT checksum FROM events WHERE position < ? ORDER BY position DESC LIMIT 1', position);
  }

  /** Returns the checksum of the row. */
  #insert({ tags }: Event, row: StoredRow, before: number): number {
    const sum = checksum(row, before >>> 0);
    this.#file.run('INSERT INTO events VALUES (?, ?, ?, ?, ?, ?, ?, ?)', ...row, sum);
    if (tags != null) for (const tag of new Set(tags)) this.#file.run('INSERT INTO tags VALUES (?, ?)', tag, row[0]);
    return sum;
  }

  #recordEnd(position: number): void {
    this.#file.run(
      `INSERT INTO documents VALUES ('${STORE}', 'end', ?) ON CONFLICT DO UPDATE SET document = excluded.document`,
      String(position),
    );
  }

  #lostEnd(): string | null {
    const [head, end] = [this.#file.number('SELECT max(position) FROM events'), this.#file.number(RECORDED_END)];
    return head < end ? `the events after position ${head} are missing: the store reached position ${end}` : null;
  }

  #parseDocument(name: string, text: string): unknown {
    try {
      return JSON.parse(text);
    } catch {
      throw damaged(this.#file.path, `the document ${name} is not JSON`);
    }
  }
}
