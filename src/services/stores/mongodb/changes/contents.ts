/**
 * Reads and undoes the changes in MongoDB. The oplog names the documents that were written, and a snapshot read at the time of the
 * opening gives their originals.
 */
import { bson } from '../../../../base/node/lazy-packages.ts';
import {
  type Change,
  type Checkpoint,
  changesOf,
  checkChangeCount,
  checkWriteCount,
  chunksOf,
  type JsonObject,
  type MovableStore,
  type RowDelta,
  type RowEditor,
  retryWhileBusy,
  type ServerAddress,
  TooManyChanges,
  wholeTableChange,
} from '../../../database-changes/index.ts';
import { documentsIn } from '../protocol/in-words.ts';
import { type Document, timestampValue } from '../protocol/messages.ts';
import { plainJsonOf } from './plain-json.ts';
import { decode, encodeWith, MongodbError, RawConnection, splitNamespace } from './raw-connection.ts';
import { editDocument } from './row-editor.ts';

const STORE = 'mongodb';
const OPLOG = 'local.oplog.rs';
const INTERNAL_DATABASES = ['admin', 'config', 'local'];
/** The default of 5 minutes is shorter than a run can be, and a search for periodic work skips more than a day. */
const SNAPSHOT_HISTORY_SECONDS = 7 * 86_400;
/** For a transaction that begins during `restore`. A chunk of writes can take seconds by itself. */
const WRITE_TIMEOUT_MS = 20_000;

/** A document that was written since the opening. Null: it does not exist. */
interface Touched {
  readonly id: unknown;
  readonly original: Buffer | null;
  /** What `restore` returns to. */
  baseline: Buffer | null;
  current: Buffer | null;
}

/** Values of `_id`, by their encoding. */
type Ids = Map<string, unknown>;

const keyOf = (id: unknown): string => Buffer.from(bson().serialize({ id })).toString('latin1');
const isSame = (a: Buffer | null, b: Buffer | null): boolean => (a === null || b === null ? a === b : a.equals(b));

/** A service whose URL ends in `/admin` keeps its own collections there. */
function isInternal(database: string, collection: unknown): boolean {
  const isOfService = database === 'admin' && typeof collection === 'string' && !collection.startsWith('system.');
  return INTERNAL_DATABASES.includes(database) && !isOfService;
}

class MongodbStore implements MovableStore {
  readonly #connection: RawConnection;
  readonly #defaultDatabase: string;
  readonly #openedAt: unknown;
  /** The timestamp of the last oplog entry that was read. */
  #position: unknown;
  readonly #touched = new Map<string, Map<string, Touched>>();
  /** Collections that were created or dropped since the opening, so that the snapshot says nothing about them. */
  readonly #replaced = new Set<string>();
  /** Where the rows of the reported changes come from. */
  readonly #sources = new WeakMap<JsonObject, { readonly namespace: string; readonly raw: Buffer }>();
  #isRestorable = true;

  constructor(connection: RawConnection, defaultDatabase: string, openedAt: unknown) {
    this.#connection = connection;
    this.#defaultDatabase = defaultDatabase;
    this.#openedAt = openedAt;
    this.#position = openedAt;
  }

  async takeChanges(mostWrites?: number): Promise<readonly Change[]> {
    if (mostWrites !== undefined) checkWriteCount(await this.#countWrites(mostWrites + 1), mostWrites);
    const [first, ...entries] = (await this.#connection.find(OPLOG, { ts: { $gte: this.#position } })).map(decode);
    if (timestampValue(first?.ts) !== timestampValue(this.#position))
      throw new TooManyChanges('the oplog of MongoDB (64 MB) no longer has all writes of the operations', 'use operations that write less');
    this.#position = entries.at(-1)?.ts ?? this.#position;
    const written = new Map<string, Ids>();
    const events = entries.flatMap((entry) => this.#noteEntry(entry, written));
    const deltas = (await Promise.all([...written].map(([namespace, ids]) => this.#reread(namespace, ids)))).flat();
    return [...events, ...changesOf(STORE, deltas)];
  }

  async restore(): Promise<boolean> {
    if ((await retryWhileBusy(() => this.#findOpenTransaction())) === 'busy') return false;
    await this.takeChanges();
    if (!this.#isRestorable) return false;
    const restored = await Promise.all([...this.#touched].map(([namespace, documents]) => this.#restoreCollection(namespace, documents)));
    return restored.every(Boolean);
  }

  async tryCheckpoint(): Promise<boolean> {
    await this.takeChanges();
    for (const document of this.#documents) document.baseline = document.current;
    return this.#isRestorable;
  }

  saveCheckpoint(): Checkpoint {
    const changed = this.#documents.filter(({ baseline, original }) => !isSame(baseline, original));
    const baselines = new Map(changed.map((document) => [document, document.baseline]));
    const select = async (): Promise<boolean> => {
      for (const document of this.#documents) document.baseline = document.original;
      for (const [document, baseline] of baselines) document.baseline = baseline;
      return true;
    };
    return { bytes: changed.reduce((sum, { baseline }) => sum + (baseline?.length ?? 0), 0), select };
  }

  async close(): Promise<void> {
    this.#connection.close();
  }

  editorOf({ before, after }: Change): RowEditor | undefined {
    const sources = [after, before].flatMap((row) => (row && this.#sources.get(row)) ?? []);
    const versions = sources.map(({ raw }) => raw);
    return sources[0] && editDocument(this.#connection, sources[0].namespace, versions);
  }

  async viewNames(): Promise<readonly string[]> {
    const { databases } = await this.#connection.run({ listDatabases: 1, nameOnly: true, $db: 'admin' });
    const names = documentsIn(databases).map(({ name }) => String(name));
    const views: Buffer[] = [];
    for (const name of names.filter((each) => !INTERNAL_DATABASES.includes(each)))
      views.push(...(await this.#connection.find(`${name}.system.views`, {})));
    return views.map((view) => splitNamespace(String(decode(view)._id))[1]);
  }

  /** Counts in the next entries of the oplog. A transaction or a batch has many writes in one entry. */
  async #countWrites(mostEntries: number): Promise<number> {
    const writes = { $cond: [{ $isArray: '$o.applyOps' }, { $size: '$o.applyOps' }, 1] };
    const pipeline = [
      { $match: { ts: { $gt: this.#position } } },
      { $limit: mostEntries },
      { $group: { _id: null, count: { $sum: writes } } },
    ];
    const [$db, aggregate] = splitNamespace(OPLOG);
    const { cursor } = await this.#connection.run({ aggregate, pipeline, cursor: {}, $db });
    const [total] = (cursor as Document).firstBatch as readonly Buffer[];
    return total === undefined ? 0 : Number(decode(total).count);
  }

  get #documents(): readonly Touched[] {
    return [...this.#touched.values()].flatMap((documents) => [...documents.values()]);
  }

  #tableOf(namespace: string): string {
    const [database, collection] = splitNamespace(namespace);
    return database === this.#defaultDatabase ? collection : namespace;
  }

  /** Adds the documents of an oplog entry to `written`. Returns what it did to whole collections. */
  #noteEntry({ op, ns, o, o2 }: Document, written: Map<string, Ids>): Change[] {
    const [namespace, object] = [String(ns), o as Document];
    if (op === 'c' && 'applyOps' in object) return documentsIn(object.applyOps).flatMap((entry) => this.#noteEntry(entry, written));
    const [database, collection] = splitNamespace(namespace);
    if (op === 'n' || isInternal(database, op === 'c' ? (object.create ?? object.drop) : collection)) return [];
    if (op === 'c') return this.#noteCommand(database, object, written);
    // The definitions of views, and the buckets of time series.
    if (collection.startsWith('system.')) this.#isRestorable = false;
    const id = (op === 'u' ? (o2 as Document) : object)._id;
    written.set(namespace, (written.get(namespace) ?? new Map()).set(keyOf(id), id));
    return [];
  }

  #noteCommand(database: string, command: Document, written: Map<string, Ids>): Change[] {
    if ('create' in command) {
      this.#replaced.add(`${database}.${command.create}`);
      // The first insert creates a plain collection. That stays, empty, after `restore`.
      if (Object.keys(command).some((option) => option !== 'create' && option !== 'idIndex')) this.#isRestorable = false;
      return [];
    }
    this.#isRestorable = false;
    const forget = (namespace: string, event: string): Change => {
      written.delete(namespace);
      this.#touched.delete(namespace);
      this.#replaced.add(namespace);
      return wholeTableChange(STORE, this.#tableOf(namespace), event);
    };
    if ('drop' in command) return [forget(`${database}.${command.drop}`, 'dropped')];
    if (!('renameCollection' in command)) return [];
    return [forget(String(command.renameCollection), 'dropped'), forget(String(command.to), 'rewritten')];
  }

  async #find(namespace: string, ids: readonly unknown[], options?: Document): Promise<Map<string, Buffer>> {
    const found = ids.length === 0 ? [] : await this.#connection.find(namespace, { _id: { $in: ids } }, options);
    return new Map(found.map((raw) => [keyOf(decode(raw)._id), raw]));
  }

  async #reread(namespace: string, ids: Ids): Promise<RowDelta[]> {
    const documents = this.#touched.get(namespace) ?? new Map<string, Touched>();
    this.#touched.set(namespace, documents);
    const unknown = this.#replaced.has(namespace) ? [] : [...ids].filter(([key]) => !documents.has(key)).map(([, id]) => id);
    const [originals, currents] = await Promise.all([
      this.#find(namespace, unknown, { readConcern: { level: 'snapshot', atClusterTime: this.#openedAt } }),
      this.#find(namespace, [...ids.values()]),
    ]);
    const table = { name: this.#tableOf(namespace), keyColumns: ['_id'] };
    const deltaOf = (raw: Buffer | null, count: number): RowDelta[] => {
      if (raw === null) return [];
      const row = plainJsonOf(decode(raw)) as JsonObject;
      this.#sources.set(row, { namespace, raw });
      return [{ table, row, count }];
    };
    const changed = [...ids].flatMap(([key, id]) => {
      const original = originals.get(key) ?? null;
      const document = documents.get(key) ?? { id, original, baseline: original, current: original };
      const before = document.current;
      document.current = currents.get(key) ?? null;
      documents.set(key, document);
      return isSame(before, document.current) ? [] : [[...deltaOf(before, -1), ...deltaOf(document.current, 1)]];
    });
    checkChangeCount(changed.length);
    return changed.flat();
  }

  async #findOpenTransaction(): Promise<'busy' | null> {
    const pipeline = [{ $currentOp: { idleSessions: true } }, { $match: { transaction: { $exists: true } } }, { $count: 'open' }];
    const { cursor } = await this.#connection.run({ aggregate: 1, pipeline, cursor: {}, $db: 'admin' });
    return ((cursor as Document).firstBatch as readonly unknown[]).length > 0 ? 'busy' : null;
  }

  async #restoreCollection(namespace: string, documents: ReadonlyMap<string, Touched>): Promise<boolean> {
    const changed = [...documents.values()].filter(({ baseline, current }) => !isSame(baseline, current));
    const [$db, collection] = splitNamespace(namespace);
    const common = { maxTimeMS: WRITE_TIMEOUT_MS, $db };
    const replacements = changed.flatMap(({ id, baseline }) =>
      baseline ? [encodeWith({ q: { _id: id }, upsert: true }, 'u', baseline)] : [],
    );
    const write = async (deleted: readonly Touched[]): Promise<boolean> => {
      const update = { update: collection, bypassDocumentValidation: true, ...common };
      try {
        for (const ids of chunksOf(deleted.map(({ id }) => id)))
          await this.#connection.run({ delete: collection, deletes: [{ q: { _id: { $in: ids } }, limit: 0 }], ...common });
        for (const chunk of chunksOf(replacements)) await this.#connection.run(update, { name: 'updates', documents: chunk });
        return true;
      } catch (error) {
        if (error instanceof MongodbError) return false;
        throw error;
      }
    };
    // Replacing in place keeps the natural order, but can violate a unique index on the way.
    if (!(await write(changed.filter(({ baseline }) => baseline === null))) && !(await write(changed))) return false;
    for (const document of changed) document.current = document.baseline;
    return true;
  }
}

export async function openMongodbStore(address: ServerAddress, defaultDatabase: string): Promise<MovableStore> {
  const connection = new RawConnection(address);
  await connection.run({ setParameter: 1, minSnapshotHistoryWindowInSeconds: SNAPSHOT_HISTORY_SECONDS, $db: 'admin' });
  const [last] = await connection.find(OPLOG, {}, { sort: { $natural: -1 }, limit: 1 });
  return new MongodbStore(connection, defaultDatabase, decode(last as Buffer).ts);
}
