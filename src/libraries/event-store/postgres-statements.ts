/** The statements that read and write a store in PostgreSQL, on a pool or inside one transaction. */
import { createHash } from 'node:crypto';
import { LightconeError } from '../../base/core/index.ts';
import type { Restoring, SimpleAppend, TransactionCapabilities } from './capabilities.ts';
import { STORE } from './collections.ts';
import type { Reader, Transaction } from './engine.ts';
import { type Event, type Filter, type Recorded, type Span, selectionsOf } from './event.ts';
import { encodeDocument } from './json-value.ts';
import { keyOf, type Locks, locksFor, ORDER_LOCK, PROJECTION_CLASS } from './postgres-locks.ts';
import { CHANNEL, PENDING } from './postgres-schema.ts';
import { type Queries, type Row, SHOW_WARNINGS } from './postgres-session.ts';
import { type Dialect, pageOf, rowColumns, type Statement, sql } from './sql-page.ts';
import { damaged, describeAltered, encode, ownChecksum, placed, recorded, type StoredRow, UNCHECKED } from './stored-row.ts';

/** An import makes one batch of all its events, and a waiting reader counts the newest batch each second. */
const MAX_COUNTED_IN_BATCH = 50_000;

/**
 * Where a position stands in the order of reading, as a row of `tx` and `position`. One in a gap stands at the event before it, and
 * one beyond the highest after all events.
 */
function placeOf(position: number): string {
  const at = Math.floor(Math.max(0, Math.min(position, Number.MAX_SAFE_INTEGER)));
  const column = (name: string): string => `CASE WHEN ${at} > (SELECT max(position) FROM lightcone.events) THEN ${PENDING}
    ELSE coalesce((SELECT ${name} FROM lightcone.events WHERE position <= ${at} ORDER BY position DESC LIMIT 1), 0) END`;
  return `(${column('tx')}, ${column('position')})`;
}

/** The condition for the events of a stream after a position. For a position in another stream, the version is found by bisection. */
const afterInStream = (stream: string, position: number): Statement =>
  sql(
    `events.version > coalesce((SELECT version FROM lightcone.events WHERE position = ? AND stream = ?), (
      WITH RECURSIVE bounds (low, high) AS (
        SELECT 0, (SELECT version FROM lightcone.events WHERE stream = ? ORDER BY version DESC LIMIT 1)
        UNION ALL
        SELECT CASE WHEN is_before THEN middle ELSE low END, CASE WHEN is_before THEN high ELSE middle - 1 END
        FROM bounds, LATERAL (SELECT high - (high - low) / 2 AS middle) AS halved, LATERAL (
          SELECT (tx, position) <= ${placeOf(position)} AS is_before FROM lightcone.events WHERE stream = ? AND version >= middle ORDER BY version LIMIT 1
        ) AS probed WHERE low < high
      ) SELECT max(low) FROM bounds))`,
    ...[Math.floor(Math.min(position, Number.MAX_SAFE_INTEGER)), stream, stream, stream],
  );

/** `before`: only events whose `tx` is lower. */
const dialectOf = (before: string | undefined): Dialect => ({
  schema: 'lightcone.',
  columns: rowColumns,
  order: ['tx', 'position'],
  streamOrder: 'version',
  range(table, { after = 0, upTo }, stream) {
    // The addition keeps the planner from reading a stream by the index of the whole order.
    const tx = stream === undefined ? `${table}.tx` : 'events.tx + 0';
    const conditions: Statement[] = [];
    if (after > 0)
      conditions.push(stream === undefined ? sql(`(${tx}, ${table}.position) > ${placeOf(after)}`) : afterInStream(stream, after));
    if (upTo !== undefined) conditions.push(sql(`(${tx}, ${table}.position) <= ${placeOf(upTo)}`));
    if (before !== undefined) conditions.push(sql(`${tx} < ${before}`));
    return conditions;
  },
});

const byPosition: Dialect = { ...dialectOf(undefined), range: (table, { after = 0 }) => [sql(`${table}.position > ?`, after)] };

/** The server adds version and time to this sum, since only it knows them. */
const contentSum = (stream: string, type: string, data: string, more: string | null): number => ownChecksum(stream, 0, type, data, more);

export function storedRowOf([position, stream, version, type, time, data, more = null]: Row): StoredRow {
  return [Number(position), String(stream), Number(version), String(type), Number(time), String(data), more];
}

/** The checksums of format 1 lack the time, and its first stores had none. */
export function isIntact([, stream, version, type, time, data, more]: StoredRow, stored: string | null | undefined): boolean {
  const sum = Number(stored ?? UNCHECKED);
  return (
    sum === UNCHECKED ||
    sum === contentSum(stream, type, data, more) + version + time ||
    sum === ownChecksum(stream, version, type, data, more)
  );
}

function refuseNul(name: string | undefined, what: string): void {
  if (typeof name === 'string' && name.includes('\0'))
    throw new LightconeError('LC_EVENT', `${what} ${JSON.stringify(name)} has a NUL character, which PostgreSQL cannot store: remove it`, {
      path: what,
    });
}

/** Events as parallel lists. `tagged` has the number of each tag's event, from 1. */
function columnsOf(events: readonly Event[], streamOf: (index: number) => string) {
  const [types, datas, mores, sums, tags, tagged]: [string[], string[], (string | null)[], number[], string[], number[]] = [
    [],
    [],
    [],
    [],
    [],
    [],
  ];
  for (const [i, event] of events.entries()) {
    const [data, more] = encode(event);
    refuseNul(streamOf(i), 'the stream');
    refuseNul(event.type, 'the type');
    types.push(event.type);
    datas.push(data);
    mores.push(more);
    sums.push(contentSum(streamOf(i), event.type, data, more));
    for (const tag of new Set(Array.from(event.tags ?? [], String))) {
      refuseNul(tag, 'the tag');
      tags.push(tag);
      tagged.push(i + 1);
    }
  }
  return { types, datas, mores, sums, tags, tagged };
}

/** Runs `lightcone.append`. Null: it wrote nothing. `lockWaitMs` limits the wait for a lock, for the rest of the transaction. */
export async function callAppend(
  query: Queries['query'],
  { stream, events, expectedVersion, id, digest }: SimpleAppend,
  { keys, exclusive }: Locks,
  nowMs: number,
  lockWaitMs?: number,
): Promise<readonly Recorded[] | null> {
  refuseNul(id, 'the id');
  const { types, datas, mores, sums, tags, tagged } = columnsOf(events, () => stream);
  const [row] = await query(
    // Texts look the same to a client that asks for binary results.
    `SELECT version_before::text, time_ms::text, positions::text, ${SHOW_WARNINGS} FROM lightcone.append($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14)`,
    ...[keys, exclusive, lockWaitMs, stream, expectedVersion, Math.floor(nowMs), id, digest, types, datas, mores, sums, tags, tagged],
  );
  if (row === undefined) return null;
  const [version, time, positions] = [Number(row[0]), Number(row[1]), String(row[2]).slice(1, -1).split(',')];
  return events.map((event, i) => placed(event, Number(positions[i]), stream, version + i + 1, time));
}

export class PostgresReader implements Reader {
  readonly #database: Queries;
  readonly #before: string | undefined;
  readonly #dialect: Dialect;

  /** `before`: the end of the order that is final. Without it, pending events are read, too, as the last ones. */
  constructor(database: Queries, before?: string) {
    this.#database = database;
    this.#before = before;
    this.#dialect = dialectOf(before);
  }

  read(filter: Filter, span: Span, limit: number): Promise<readonly Recorded[]> {
    const [selection, ...others] = selectionsOf(filter);
    const isWholeStream =
      others.length === 0 && selection?.stream !== undefined && selection.types === undefined && !selection.tags?.length;
    return this.#readPage(pageOf(filter, span, this.#dialect, limit), isWholeStream);
  }

  /** A pending event, such as the caller's own, stands after all ordered ones. What came after it shows only by position. */
  async readSince(filter: Filter, after: number, limit: number): Promise<readonly Recorded[]> {
    const isPending = await this.#number(sql(`SELECT 1 FROM lightcone.events WHERE position = ? AND tx = ${PENDING}`, after));
    return this.#readPage(pageOf(filter, { after }, isPending === 1 ? byPosition : this.#dialect, limit));
  }

  /**
   * A standby that lacks the event's batch forms it anew, from all events that are pending there. Those are the first commits of the
   * same log, so a batch of the same number and size has the same events.
   */
  async fingerprint(position: number): Promise<string> {
    const batch = `SELECT 1 FROM lightcone.events AS batch WHERE batch.tx = events.tx LIMIT ${MAX_COUNTED_IN_BATCH}`;
    const columns = `stream, version, time, checksum, tx, (SELECT count(*) FROM (${batch}) AS counted)`;
    const rows = await this.#database.select(sql(`SELECT ${columns} FROM lightcone.events WHERE position = ?`, position));
    return createHash('sha256').update(JSON.stringify(rows)).digest('hex').slice(0, 16);
  }

  eventsAt(positions: readonly number[]): Promise<readonly Recorded[]> {
    const list = `{${positions.filter(Number.isSafeInteger)}}`;
    return this.#readPage(sql(`SELECT ${rowColumns} FROM lightcone.events WHERE position = ANY (?::bigint[])`, list));
  }

  version(stream: string): Promise<number> {
    return this.#number(sql('SELECT version FROM lightcone.events WHERE stream = ? ORDER BY version DESC LIMIT 1', stream));
  }

  head(): Promise<number> {
    const where = this.#before === undefined ? '' : `WHERE tx < ${this.#before}`;
    return this.#number(sql(`SELECT position FROM lightcone.events ${where} ORDER BY tx DESC, position DESC LIMIT 1`));
  }

  highestPosition(): Promise<number> {
    return this.#number(sql('SELECT max(position) FROM lightcone.events'));
  }

  countAfter(position: number, limit: number): Promise<number> {
    const later = `SELECT 1 FROM lightcone.events WHERE (tx, position) > ${placeOf(position)} ORDER BY tx, position LIMIT ?`;
    return this.#number(sql(`SELECT count(*) FROM (${later}) AS later`, limit));
  }

  async document(collection: string, name: string): Promise<unknown> {
    const [row] = await this.#database.select(
      sql('SELECT document FROM lightcone.documents WHERE collection = ? AND name = ?', collection, name),
    );
    return row === undefined ? undefined : JSON.parse(String(row[0]));
  }

  async documents(collection: string, after: string, limit: number): Promise<readonly (readonly [string, unknown])[]> {
    const text = 'SELECT name, document FROM lightcone.documents WHERE collection = ? AND name > ? ORDER BY name LIMIT ?';
    return (await this.#database.select(sql(text, collection, after, limit))).map(([name, document]) => [
      String(name),
      JSON.parse(String(document)),
    ]);
  }

  async #readPage(statement: Statement, isWholeStream = false): Promise<readonly Recorded[]> {
    return (await this.#database.select(statement)).map((row, i, rows) => {
      const stored = storedRowOf(row);
      const expected = Number(rows[i - 1]?.[2]) + 1;
      if (isWholeStream && stored[2] > expected && Number(row[7]) !== UNCHECKED)
        throw damaged(this.#database.name, `${stored[1]} has no event ${expected}`);
      if (!isIntact(stored, row[7])) throw damaged(this.#database.name, describeAltered(stored));
      return recorded(stored);
    });
  }

  async #number(statement: Statement): Promise<number> {
    return Number((await this.#database.select(statement))[0]?.[0] ?? 0);
  }
}

export interface TransactionOptions {
  readonly now: () => number;
  /** Whether it reads pending events. That is safe when its locks exclude the writers that matter to it. */
  readonly seesPending: boolean;
  /** Replaces the locks of an append, where a transaction must not hold too many. */
  readonly limitLocks: (locks: Locks) => Locks;
}

export class PostgresTransaction extends PostgresReader implements Transaction, TransactionCapabilities, Restoring {
  hasAppended = false;
  readonly #session: Queries;
  readonly #options: TransactionOptions;
  /** The place in the order of the last event that was imported. */
  #restored: { tx: bigint; position: number; count: number } | undefined;

  constructor(session: Queries, options: TransactionOptions) {
    super(session, options.seesPending ? undefined : PENDING);
    this.#session = session;
    this.#options = options;
  }

  async append(stream: string, version: number, events: readonly Event[]): Promise<readonly Recorded[]> {
    if (events.length === 0) return [];
    const locks = this.#options.limitLocks(locksFor({ stream, events, id: undefined, reads: undefined, alone: false }));
    const append = { stream, events, expectedVersion: version, id: undefined, digest: undefined };
    const appended = await callAppend((...query) => this.#session.query(...query), append, locks, this.#options.now());
    if (appended === null)
      throw new LightconeError('LC_CONFLICT', `${stream} does not have version ${version}`, { stream, expectedVersion: version });
    this.hasAppended = true;
    return appended;
  }

  async put(collection: string, name: string, document: unknown): Promise<void> {
    refuseNul(name, 'the id');
    if (document === undefined)
      await this.#session.query('DELETE FROM lightcone.documents WHERE collection = $1 AND name = $2', collection, name);
    else
      await this.#session.query(
        'INSERT INTO lightcone.documents VALUES ($1, $2, $3) ON CONFLICT (collection, name) DO UPDATE SET document = excluded.document',
        ...[collection, name, encodeDocument(name, document).text],
      );
  }

  async clear(collection: string): Promise<void> {
    await this.#session.query('DELETE FROM lightcone.documents WHERE collection = $1', collection);
  }

  async lock(name: string): Promise<void> {
    await this.#session.query(`SELECT pg_advisory_xact_lock(${PROJECTION_CLASS}, ${keyOf(name)})`);
  }

  /** A row lock is logged, so the commit waits for synchronous standbys, which then also have all earlier commits. */
  async confirm(collection: string, name: string): Promise<void> {
    await this.#session.query('SELECT 1 FROM lightcone.documents WHERE collection = $1 AND name = $2 FOR KEY SHARE', collection, name);
  }

  async tryLock(name: string): Promise<boolean> {
    return (await this.#session.query(`SELECT pg_try_advisory_xact_lock(${PROJECTION_CLASS}, ${keyOf(name)})`))[0]?.[0] === 't';
  }

  lastUsedPosition(): Promise<number> {
    return this.highestPosition();
  }

  async positionBefore(position: number): Promise<number> {
    return Number((await this.#session.query('SELECT max(position) FROM lightcone.events WHERE position < $1', position))[0]?.[0]);
  }

  /** The events get their places in the order at once: `tx` rises wherever the positions fall. */
  async restore(events: readonly Recorded[]): Promise<void> {
    if (this.#restored === undefined) {
      const [[tx] = []] = await this.#session.query(`SELECT pg_advisory_xact_lock(${ORDER_LOCK}), lightcone.order_events();
        SELECT coalesce(max(tx), 0) + 1 FROM lightcone.events`);
      this.#restored = { tx: BigInt(String(tx)), position: 0, count: 0 };
    }
    const last = this.#restored;
    const order = events.map(({ position }) => {
      if (position < last.position) last.tx++;
      last.position = position;
      return String(last.tx);
    });
    last.count += events.length;
    const { types, datas, mores, sums, tags, tagged } = columnsOf(events, (i) => (events[i] as Recorded).stream);
    const [positions, streams, versions, times] = (['position', 'stream', 'version', 'time'] as const).map((field) =>
      events.map((event) => event[field]),
    );
    await this.#session.query(
      `WITH tagged AS (INSERT INTO lightcone.tags SELECT tag, ($2::bigint[])[n], ($1::bigint[])[n] FROM unnest($10::text[], $11::int[]) AS new (tag, n))
       INSERT INTO lightcone.events (position, tx, stream, version, type, time, data, more, checksum)
       SELECT position, tx, stream, version, type, time, data::json, more::json, sum + version + time
       FROM unnest($1::bigint[], $2::bigint[], $3::text[], $4::int[], $5::text[], $6::bigint[], $7::text[], $8::text[], $9::bigint[])
         AS new (position, tx, stream, version, type, time, data, more, sum)`,
      ...[positions, order, streams, versions, types, times, datas, mores, sums, tags, tagged],
    );
  }

  async finishRestore(): Promise<boolean> {
    if (this.#restored === undefined) return true;
    await this.put(STORE, 'events', Number((await this.document(STORE, 'events')) ?? 0) + this.#restored.count);
    await this.#session.query(`SELECT lightcone.advance_sequence(); NOTIFY ${CHANNEL}`);
    return true;
  }
}
