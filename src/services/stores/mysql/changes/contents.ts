/**
 * Reads and undoes the changes in MySQL. The binary log names the rows that were written, and a second session, which keeps a snapshot from
 * the opening, reads their originals. Cascades are not logged, so the foreign keys are followed here. Each restore replaces the snapshot,
 * so that InnoDB can purge the index records of the rows that are gone.
 */

import { randomBytes } from 'node:crypto';
import {
  type Change,
  type Checkpoint,
  COUNTER_RANGE,
  type Counters,
  changesOf,
  checkChangeCount,
  checkWriteCount,
  heldOpen,
  type MovableStore,
  type RowDelta,
  type RowEditor,
  retryWhileBusy,
  type StoredObject,
  wholeTableChange,
} from '../../../database-changes/index.ts';
import type { LogSource } from './binlog-dump.ts';
import { ChangeLog, COUNT_DDL, guardTriggers, keyIn, mayCascade, unguardTriggers, watchTransactions } from './change-log.ts';
import { awaitPurge, findOpenTransaction, readInnodbStatus } from './innodb-status.ts';
import {
  type ConnectMysql,
  connectOwnSession,
  isServerError,
  type OwnSession,
  type Rows,
  runWhenFree,
  tryWhenFree,
} from './own-session.ts';
import { checkServer, READ_POSITION, type RealMysql, readPosition } from './real-server.ts';
import { editMysqlRow } from './row-editor.ts';
import {
  autoIncrementsQuery,
  type Counter,
  FIRST_VALUE,
  readSchema,
  type Schema,
  storedObjectQueries,
  type TableFilter,
  tableFilterOf,
  viewNamesQuery,
} from './schema.ts';
import { slowRowTriggers, stopAfterRows } from './slow-rows.ts';
import { BEGIN_SNAPSHOT, purgeUpTo, READ_HISTORY, RELEASE_LOCKS } from './snapshot.ts';
import { columnsNamed, idOf, project, rowOf, type Table } from './tables.ts';
import { WrittenRows } from './written-rows.ts';

const STORE = 'mysql';
/** A purge leaves history behind if the server has just written its statistics, or if a service keeps an old snapshot. */
const PURGE_ATTEMPTS = 5;

/** For each table, keys with whether their deletion or update may have cascaded. */
type Keys = Map<WrittenRows, Map<string, boolean>>;

function addKey(keys: Keys, rows: WrittenRows, key: string, isCascading: boolean): void {
  const known = keys.get(rows) ?? new Map<string, boolean>();
  keys.set(rows, known.set(key, isCascading || known.get(key) === true));
}

/** Runs several groups of SELECTs in one round trip, and returns the lines of each group. */
async function selectLines(
  session: OwnSession,
  groups: readonly (readonly string[])[],
  after: readonly string[] = [],
): Promise<string[][]> {
  const results = await session([...groups.flat(), ...after]);
  return groups.map((group) => results.splice(0, group.length).flatMap((rows) => rows.map(([line = '']) => line)));
}

const setCounter = ({ id, isSequence }: Counter, value: string | number): string =>
  isSequence ? `ALTER SEQUENCE ${id} RESTART WITH ${value}` : `ALTER TABLE ${id} AUTO_INCREMENT = ${value}`;

const wordsOf = (text: string): string => ` ${text.toLowerCase().replace(/[^\p{L}\p{N}_$]+/gu, ' ')} `;
const mentions = (sql: string, name: string): boolean => wordsOf(sql).includes(wordsOf(name));

interface Server {
  readonly connect: ConnectMysql;
  readonly defaultDatabase: string;
  readonly filter: TableFilter;
  readonly isMariadb: boolean;
  /** Null in the simulator. */
  readonly real: RealMysql | null;
}

class MysqlStore implements MovableStore {
  readonly counters: Counters;
  readonly #session: OwnSession;
  readonly #server: Server;
  readonly #tables = new Map<string, WrittenRows>();
  readonly #findOpenTransaction: () => Promise<'busy' | 'idle'>;
  readonly #log: ChangeLog;
  /** As `restore` sets them. */
  #counters: readonly Counter[];
  #snapshot: OwnSession;
  /** It takes the next snapshot. Null before the first restore. */
  #spare: OwnSession | null = null;
  #dropSlowRowTriggers: readonly string[] = [];
  #slowRowLock = '';
  #schema: Schema;
  #ddlCount: string | undefined;
  #isRestorable = true;
  #hasUnpurgedWrites = false;

  constructor(server: Server, session: OwnSession, snapshot: OwnSession, schema: Schema, log: ChangeLog) {
    const { real } = server;
    this.#server = server;
    this.#log = log;
    this.#findOpenTransaction = real === null ? watchTransactions(session) : () => findOpenTransaction(session, real);
    this.#session = session;
    this.#snapshot = snapshot;
    this.#schema = schema;
    this.#counters = schema.counters;
    this.counters = { count: schema.counters.length, advance: (nextValues, tables) => this.#advanceCounters(nextValues, tables) };
  }

  async start(): Promise<void> {
    if ((await retryWhileBusy(this.#findOpenTransaction)) === 'busy') throw heldOpen('MySQL');
    for (const table of this.#schema.tables.values()) this.#tables.set(table.id, new WrittenRows(table));
    const whole = [...this.#tables.values()].filter((rows) => rows.isReadWholly);
    const originals = await this.#selectOriginals(whole.map((rows) => rows.select([''])));
    for (const [i, rows] of whole.entries()) rows.setOriginals([''], originals[i] ?? []);
    if (this.#server.real === null) this.#ddlCount = (await this.#session([COUNT_DDL]))[0]?.[0]?.[0];
  }

  async takeChanges(mostWrites?: number): Promise<readonly Change[]> {
    const [position = [], ddl = []] = await this.#readStatus([]);
    return this.#changesUpTo(position, ddl, mostWrites);
  }

  async restore(): Promise<boolean> {
    if ((await retryWhileBusy(this.#findOpenTransaction)) === 'busy') return false;
    const nextValues = await this.#catchUp();
    if (nextValues === null) return false;
    const moved = this.#counters.filter(({ id, nextValue, isSequence }) => isSequence || (nextValues.get(id) ?? FIRST_VALUE) !== nextValue);
    const writes = [...this.#tables.values()].flatMap((rows) => rows.statementsToRestore());
    const transaction = writes.length > 0 ? ['BEGIN', ...writes, 'COMMIT'] : [];
    const statements = [...transaction, ...moved.map((each) => setCounter(each, each.nextValue))];
    const needsPurge = writes.length > 0 || this.#hasUnpurgedWrites;
    const { real } = this.#server;
    const before = real !== null && needsPurge ? await readInnodbStatus(this.#session, real) : null;
    try {
      if (!(await tryWhenFree(this.#session, statements))) return false;
      if (real?.mirror !== undefined && !(await tryWhenFree(real.mirror, transaction))) return false;
    } catch (error) {
      if (isServerError(error)) return false;
      throw error;
    }
    for (const rows of this.#tables.values()) rows.markRestored();
    // The snapshot must also be renewed if it holds a row that was just put back.
    if (real === null || before === null) return !needsPurge || this.#purge();
    await this.#replaceSnapshot();
    // The writes above have at least the next number. Without them, any progress shows that the old snapshot no longer holds the purge back.
    return this.#isRestorable && awaitPurge(this.#session, real, writes.length > 0 ? before.nextNumber : before.purgedBelow);
  }

  async tryCheckpoint(): Promise<boolean> {
    const nextValues = await this.#catchUp();
    if (nextValues === null) return false;
    for (const counter of this.#counters.filter(({ isSequence }) => isSequence)) {
      const [[[value = ''] = []] = []] = await this.#session([`SELECT next_not_cached_value FROM ${counter.id}`]);
      await runWhenFree(this.#session, [setCounter(counter, value)]);
      nextValues.set(counter.id, value);
    }
    this.#counters = this.#counters.map((counter) => ({ ...counter, nextValue: nextValues.get(counter.id) ?? FIRST_VALUE }));
    for (const rows of this.#tables.values()) rows.checkpoint();
    if (!this.#hasUnpurgedWrites) return true;
    await this.#replaceSnapshot();
    // The next restore waits for the purge.
    this.#hasUnpurgedWrites = true;
    return this.#isRestorable;
  }

  saveCheckpoint(): Checkpoint {
    const counters = this.#counters;
    const tables = [...this.#tables.values()].map((rows) => ({ rows, saved: rows.saveCheckpoint() }));
    const select = async (): Promise<boolean> => {
      for (const { rows, saved } of tables) rows.selectCheckpoint(saved);
      this.#counters = counters;
      return true;
    };
    return { bytes: tables.reduce((sum, { saved }) => sum + JSON.stringify([...saved]).length, 0), select };
  }

  async close(): Promise<void> {
    const { filter, isMariadb } = this.#server;
    await runWhenFree(this.#session, this.#dropSlowRowTriggers);
    if (this.#schema.triggers.length === 0) return;
    await unguardTriggers(this.#session, (await readSchema(this.#session, filter, isMariadb)).triggers, isMariadb);
  }

  editorOf(change: Change): RowEditor | undefined {
    const table = [...this.#schema.tables.values()].find((each) => change.store === STORE && this.#nameOf(each) === change.table);
    return table && editMysqlRow(this.#session, table, change);
  }

  slowDownRows(tables: readonly string[]): Promise<boolean> {
    const slow = [...this.#schema.tables.values()].filter(({ name }) => tables.includes(name.toLowerCase()));
    this.#slowRowLock = `lightcone_${this.#server.real === null ? '' : randomBytes(8).toString('hex')}`;
    const { create, drop } = slowRowTriggers(slow, this.#slowRowLock);
    this.#dropSlowRowTriggers = drop;
    return tryWhenFree(this.#session, create);
  }

  stopAfterRows(count: number | null): Promise<unknown> {
    return this.#session([stopAfterRows(this.#slowRowLock, count)]);
  }

  async storedObjects(): Promise<readonly StoredObject[]> {
    const rows = (await this.#session(storedObjectQueries(this.#server.filter))).flat();
    return rows.map(([kind = '', name = '', body = '']) => ({
      store: STORE,
      kind,
      name,
      body: kind === 'routine' && body === '' ? null : body,
    }));
  }

  async viewNames(): Promise<readonly string[]> {
    const [views = []] = await this.#session([viewNamesQuery(this.#server.filter)]);
    return views.map(([name = '']) => name);
  }

  /** Ends `slowDownRows`, and reads the log to its end. Returns the auto-increment counters by table, or null if no restore is possible. */
  async #catchUp(): Promise<Map<string, string | undefined> | null> {
    if (!(await tryWhenFree(this.#session, this.#dropSlowRowTriggers))) return null;
    this.#dropSlowRowTriggers = [];
    const [position = [], ddl = [], counters = []] = await this.#readStatus([autoIncrementsQuery(this.#server.filter)]);
    await this.#changesUpTo(position, ddl);
    return this.#isRestorable ? new Map(counters.map(([database = '', table = '', value]) => [idOf(database, table), value])) : null;
  }

  /** Returns the results of READ_POSITION, COUNT_DDL and `queries`. On a real server the log tells of DDL, so that count is empty. */
  async #readStatus(queries: readonly string[]): Promise<Rows[]> {
    const { real } = this.#server;
    if (real === null) return this.#session([READ_POSITION, COUNT_DDL, ...queries]);
    return [await readPosition(this.#session, real), [], ...(await this.#session(queries))];
  }

  /** Returns false if deleted index records may be left. */
  async #purge(): Promise<boolean> {
    for (let attempt = 0; attempt < PURGE_ATTEMPTS; attempt++)
      if (await purgeUpTo(this.#session, await this.#replaceSnapshot())) return this.#isRestorable;
    return false;
  }

  /** Returns the result of READ_HISTORY, or on a real server the position, just after the start of the new snapshot. */
  async #replaceSnapshot(): Promise<Rows> {
    const { connect, isMariadb, real } = this.#server;
    const next = this.#spare ?? (await connectOwnSession(connect, 'REPEATABLE READ', isMariadb));
    const [history = []] = await next([...BEGIN_SNAPSHOT, ...(real === null ? [READ_HISTORY] : [])]);
    const status = real === null ? history : await readPosition(next, real);
    this.#hasUnpurgedWrites = false;
    // If a service has written since the restore, only the old snapshot has the originals of those rows.
    if (!this.#log.endsAt(status)) await this.#changesUpTo(status, (await this.#session(real === null ? [COUNT_DDL] : []))[0] ?? []);
    [this.#snapshot, this.#spare] = [next, this.#snapshot];
    await this.#spare(['COMMIT']);
    return status;
  }

  async #advanceCounters(nextValues: readonly number[], tables?: readonly string[]): Promise<void> {
    const isWanted = ({ isSequence, database, name }: Counter): boolean =>
      isSequence ||
      tables === undefined ||
      [name, `${this.#clientNameOf(database)}.${name}`].some((each) => tables.includes(each.toLowerCase()));
    // ALTER TABLE never sets a counter below the highest value in its column.
    const statements = nextValues.flatMap((value, i) => {
      const counter = this.#counters[i] as Counter;
      const fits = Number(counter.nextValue) < value && value + COUNTER_RANGE <= counter.highest;
      if (!fits || !isWanted(counter) || !this.#schema.definitions.has(counter.id)) return [];
      return [counter.isSequence ? `DO SETVAL(${counter.id}, ${value}, 0)` : setCounter(counter, value)];
    });
    await runWhenFree(this.#session, statements);
  }

  #nameOf({ database, name }: Table): string {
    return database === this.#server.defaultDatabase ? name : `${this.#clientNameOf(database)}.${name}`;
  }

  #clientNameOf(database: string): string {
    return this.#server.real?.clientNameOf(database) ?? database;
  }

  #selectOriginals(groups: readonly (readonly string[])[]): Promise<string[][]> {
    return selectLines(this.#snapshot, groups, groups.flat().length > 0 ? [RELEASE_LOCKS] : []);
  }

  async #changesUpTo(position: Rows, ddl: Rows, mostWrites?: number): Promise<Change[]> {
    const { writes, renames, hasDdl } = await this.#log.readUpTo(position);
    let keys: Keys = new Map();
    const mayHaveChangedTables = this.#server.real === null ? ddl[0]?.[0] !== this.#ddlCount : hasDdl;
    const events = mayHaveChangedTables ? await this.#followDdl(keys, renames) : [];
    this.#ddlCount = ddl[0]?.[0];
    let writeCount = 0;
    for (const write of writes) {
      checkWriteCount(++writeCount, mostWrites);
      this.#hasUnpurgedWrites = true;
      const rows = this.#tables.get(write.tableId);
      if (rows === undefined) continue;
      const isCascading = mayCascade(write, rows.table);
      for (const image of [write.before, write.after]) if (image !== null) addKey(keys, rows, keyIn(image, rows.table), isCascading);
    }
    const deltas: RowDelta[][] = [];
    const followed: Keys = new Map();
    while (keys.size > 0) {
      const reread = await this.#reread(keys);
      deltas.push(reread.deltas);
      keys = await this.#findChildren(reread.cascading, followed);
    }
    checkChangeCount(Math.ceil(deltas.flat().reduce((sum, { count }) => sum + Math.abs(count), 0) / 2));
    return [...events, ...changesOf(STORE, deltas.flat())];
  }

  /** Also returns each known version of the rows whose change may have cascaded. */
  async #reread(keys: Keys): Promise<{ deltas: RowDelta[]; cascading: Map<WrittenRows, string[]> }> {
    const tables = [...keys].map(([rows, flags]) => {
      const written = [...flags.keys()];
      return { rows, written, unknown: written.filter((key) => !rows.has(key)), cascading: written.filter((key) => flags.get(key)) };
    });
    const [originals, currents] = await Promise.all([
      this.#selectOriginals(tables.map(({ rows, unknown }) => rows.select(unknown))),
      selectLines(
        this.#session,
        tables.map(({ rows, written }) => rows.select(written)),
      ),
    ]);
    const versions = new Map<WrittenRows, string[]>();
    const deltas = tables.flatMap(({ rows, written, unknown, cascading }, i) => {
      const table = { name: this.#nameOf(rows.table), keyColumns: rows.table.primaryKey.map(({ name }) => name) };
      rows.setOriginals(unknown, originals[i] ?? []);
      const previous = cascading.flatMap((key) => rows.linesOf(key));
      const difference = rows.setCurrent(written, currents[i] ?? []);
      if (cascading.length > 0) versions.set(rows, [...previous, ...cascading.flatMap((key) => rows.linesOf(key))]);
      if (rows.table.isVersioned) this.#isRestorable = false;
      return difference.map(([line, count]) => ({ table, row: rowOf(rows.table, line), count }));
    });
    return { deltas, cascading: versions };
  }

  /** The rows that refer or have referred to one of `parents`, except those in `followed`, to which they are added. */
  async #findChildren(parents: ReadonlyMap<WrittenRows, readonly string[]>, followed: Keys): Promise<Keys> {
    const searches = [...parents].flatMap(([{ table }, lines]) =>
      table.cascades.flatMap(({ childId, childColumns, parentColumns }) => {
        const child = this.#tables.get(childId);
        if (child === undefined) return [];
        const values = new Set(lines.map((line) => project(table, line, columnsNamed(table, parentColumns))));
        return [{ child, selects: child.isReadWholly ? [] : child.selectWhere(columnsNamed(child.table, childColumns), [...values]) }];
      }),
    );
    const groups = searches.map(({ selects }) => selects);
    const [originals, currents] = await Promise.all([this.#selectOriginals(groups), selectLines(this.#session, groups)]);
    const children: Keys = new Map();
    for (const [i, { child }] of searches.entries()) {
      // A row that was written since the opening may have referred to the parent only in between.
      const found = [...child.keys, ...[...(originals[i] ?? []), ...(currents[i] ?? [])].map((line) => child.keyOf(line))];
      for (const key of found.filter((each) => !followed.get(child)?.has(each))) {
        addKey(children, child, key, true);
        addKey(followed, child, key, true);
      }
    }
    return children;
  }

  /** The snapshot cannot read a table that was truncated or rebuilt. */
  async #findRebuilt(ids: readonly string[]): Promise<string[]> {
    try {
      await this.#selectOriginals([ids.map((id) => `SELECT 1 FROM ${id} LIMIT 1`)]);
      return [];
    } catch (error) {
      if (!isServerError(error)) throw error;
      await this.#snapshot([RELEASE_LOCKS]);
      if (ids.length === 1) return [...ids];
      const half = ids.length >> 1;
      return [...(await this.#findRebuilt(ids.slice(0, half))), ...(await this.#findRebuilt(ids.slice(half)))];
    }
  }

  /** From here on, a new or rewritten table is read wholly, and all its rows count as inserted. Adds what has to be read to `keys`. */
  async #followDdl(keys: Keys, renames: readonly string[]): Promise<Change[]> {
    const [old, schema] = [this.#schema, await readSchema(this.#session, this.#server.filter, this.#server.isMariadb)];
    this.#schema = schema;
    // Two tables with the same definition may have swapped their names.
    const isIntact = ({ id, name }: Table): boolean =>
      old.definitions.get(id) === schema.definitions.get(id) && !renames.some((sql) => mentions(sql, name));
    const intact = [...schema.tables.values()].filter(isIntact).map(({ id }) => id);
    const rebuilt = await this.#findRebuilt(intact.filter((id) => this.#tables.get(id)?.isReadWholly === false));
    const lost = [...this.#tables.values()].filter(({ table }) => !intact.includes(table.id) || rebuilt.includes(table.id));
    for (const { table } of lost) this.#tables.delete(table.id);
    const added = [...schema.tables.values()].filter(({ id }) => !this.#tables.has(id)).map((table) => ({ ...table, lookupKey: [] }));
    for (const table of added) {
      const rows = new WrittenRows(table);
      rows.setOriginals([''], []);
      this.#tables.set(table.id, rows);
    }
    for (const rows of this.#tables.values()) if (rows.isReadWholly) addKey(keys, rows, '', false);
    const outline = ({ definitions, triggers }: Schema): string => JSON.stringify([[...definitions], triggers]);
    if (lost.length > 0 || outline(old) !== outline(schema)) this.#isRestorable = false;
    return lost.map(({ table }) => wholeTableChange(STORE, this.#nameOf(table), schema.tables.has(table.id) ? 'rewritten' : 'dropped'));
  }
}

export async function openMysqlStore(source: LogSource, connect: ConnectMysql, defaultDatabase: string): Promise<MovableStore> {
  const real = 'openSession' in source ? source : null;
  const { isMariadb = true, prefix = null } = real ?? {};
  const filter = tableFilterOf(defaultDatabase, prefix);
  const session = await connectOwnSession(connect, 'READ COMMITTED', isMariadb);
  if (real !== null && prefix !== null) await checkServer(session, real);
  const snapshot = await connectOwnSession(connect, 'REPEATABLE READ', isMariadb);
  const schema = await readSchema(session, filter, isMariadb);
  await guardTriggers(session, schema.triggers, isMariadb);
  if (real?.mirror !== undefined) await guardTriggers(real.mirror, schema.triggers, isMariadb);
  // A sequence tells only where its cached values end, so it starts from there.
  const restarts = schema.counters.filter(({ isSequence }) => isSequence).map((counter) => setCounter(counter, counter.nextValue));
  await runWhenFree(session, restarts);
  // A position before the snapshot is safe: a row that both have is read again, and shows no change.
  const earlier = real === null ? null : await readPosition(session, real);
  const [position = []] = await snapshot([...BEGIN_SNAPSHOT, ...(earlier === null ? [READ_POSITION] : [])]);
  const log = new ChangeLog(source, prefix ?? '', earlier ?? position);
  const store = new MysqlStore({ connect, defaultDatabase, filter, isMariadb, real }, session, snapshot, schema, log);
  await store.start();
  return store;
}
