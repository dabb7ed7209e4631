/**
 * A replica that outlives its process: its data, and the changes that others still need. Nobody hears of a change before it is
 * saved. So a crash loses only what nobody else has seen, and after days offline only what is missing is sent. Each `open` writes
 * under a new name, because no storage can tell whether it was copied or restored from a backup.
 */
import { checkFields, LightconeError, type OptionFields, pickFields } from '../../base/core/index.ts';
import { type Change, type Link, type Replicated, Replication, type ReplicationOptions } from '../crdt/index.ts';
import { type Connects, markClosed, randomName, reportLinkEnd } from './connects.ts';
import { isCallbackError, isCleanFailure, logError } from './errors.ts';
import { forEachYielding, unref } from './pacing.ts';

/** Records in the order in which they were written, for example `fileStorage` and `indexedDbStorage`. */
export interface Storage {
  /** The location, for error messages. */
  readonly name: string;
  /** `isWhole` is false if the last records may be lost. Throws if nothing can be read. */
  read(): Promise<{ readonly records: readonly Uint8Array[]; readonly isWhole: boolean }>;
  /** Resolves once the record is durable. */
  append(records: readonly Uint8Array[]): Promise<void>;
  /** Replaces all records with this one, atomically. Records of other writers that `watch` has not reported yet must stay. */
  replace(record: Uint8Array): Promise<void>;
  /** For a storage with several writers: reports the records that others write after `read`, until `close`. */
  watch?(onRecord: (record: Uint8Array) => void): void;
  close(): Promise<void>;
}

export interface SavedOptions extends Omit<ReplicationOptions, 'name' | 'onRecord'> {
  /** Has no effect: a copy or a restored backup opens like any other storage. */
  readonly isCopy?: boolean;
}

const SAVED_FIELDS: OptionFields<SavedOptions> = { keep: 'warn', onChange: 'warn', onUnknownField: 'warn', now: 'warn', isCopy: 'warn' };

/** All replicated types. */
export interface AnyData {
  readonly value: unknown;
  merge(change: never): boolean;
  state(): Change;
}

/** Beyond this many bytes of records, and twice the last snapshot, there is a new snapshot. */
const LEAST_BYTES = 65_536;
const FIRST_RETRY_MS = 1000;
const MAX_RETRY_MS = 30_000;

interface Connection {
  readonly send: (bytes: Uint8Array) => void;
  link: Link | null;
  /** Tells the channel that the replica has ended the connection. */
  readonly onEnd: () => void;
  /** The channel has paused it. */
  isPaused: boolean;
}

/**
 * Keeps a CRDT in a file or in IndexedDB, and passes its changes to other replicas.
 *
 * @example
 * ```ts
 * import { AddWinsSet, SavedReplica } from 'lightcone';
 * import { fileStorage } from 'lightcone/sync/node';
 *
 * const list = await SavedReplica.open(fileStorage('list.lightcone'), (name) => new AddWinsSet<string>(name));
 * await list.publish(list.data.add('milk'));
 * await list.close();
 * ```
 */
export class SavedReplica<T extends AnyData> implements Connects {
  /** The replicated data: `publish` its changes. */
  readonly data: T;
  readonly #name = randomName();
  readonly #replication: Replication<Change>;
  readonly #storage: Storage;
  readonly #connections = new Set<Connection>();
  /** Records for the next write. */
  #records: Uint8Array[] = [];
  /** Messages that wait for the next write. */
  #outbox = new Map<Connection, Uint8Array[]>();
  /** The last write that was scheduled. */
  #lastWrite: Promise<void> = Promise.resolve();
  /** It has not started, so it takes more records. */
  #isWriteOpen = false;
  #bytesSinceSnapshot = 0;
  #snapshotBytes = 0;
  /** Failed writes in a row. */
  #failures = 0;
  /** The storage may lack records or hold half of one. */
  #needsSnapshot = false;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #closing: Promise<void> | null = null;

  private constructor(storage: Storage, create: (name: string) => T, options: SavedOptions) {
    const { isCopy: _isCopy, ...replication } = pickFields(options, SAVED_FIELDS);
    this.data = create(this.#name);
    this.#storage = storage;
    this.#replication = new Replication<Change>(this.data as unknown as Replicated<unknown, Change>, {
      ...replication,
      name: this.#name,
      onUnknownField:
        options.onUnknownField ??
        ((field) => logError(`${storage.name} has the field ${field} from another version of the program: it is kept, but not shown`)),
      onRecord: (record) => {
        this.#records.push(record);
        void this.#flush();
      },
    });
  }

  /** `create` gets the name under which the replica writes until `close`. It is a new one each time. */
  static async open<T extends AnyData>(
    storage: Storage,
    create: (name: string) => T,
    options: SavedOptions = {},
  ): Promise<SavedReplica<T>> {
    checkFields('SavedReplica.open', options, SAVED_FIELDS);
    try {
      const { records, isWhole } = await storage.read();
      const replica = new SavedReplica<T>(storage, create, options);
      await forEachYielding(records, (record) => replica.#load(record, false));
      const snapshot = replica.#replication.snapshot();
      replica.#snapshotBytes = snapshot.length;
      replica.#bytesSinceSnapshot = Math.max(0, byteCount(records) - snapshot.length);
      if (records.length === 0) await replica.#replace(snapshot);
      else if (!isWhole || replica.#isSnapshotDue()) await replica.#replaceIfRoom(snapshot);
      storage.watch?.((record) => replica.#load(record, true));
      return replica;
    } catch (error) {
      await storage.close().catch(logError);
      throw error;
    }
  }

  /**
   * Resolves once the change is durable; then it is sent. Call it right after the change. If the write fails, the change stays in
   * `data` and is saved with the next write: do not make it again. Rejects with LC_CLOSED after `close`. Throws LC_USAGE, and saves
   * nothing, for a change that `data` has neither made nor merged.
   */
  publish(change: ReturnType<T['state']>): Promise<void> {
    if (this.#closing !== null) {
      const refusal = Promise.reject(this.#closedError());
      // As for a failed write: only a caller that waits gets the error.
      refusal.catch(() => {});
      return refusal;
    }
    this.#replication.publish(change);
    return this.#flush();
  }

  /** See `Replication`. */
  get measures(): ReadonlyMap<string, number> {
    return this.#replication.measures;
  }

  connect(send: (bytes: Uint8Array) => void, waits = false): Link {
    if (this.#closing !== null) throw this.#closedError();
    const connection: Connection = { send, link: null, isPaused: false, onEnd: () => reportLinkEnd(outer) };
    this.#connections.add(connection);
    const link = this.#replication.connect((bytes) => this.#enqueue(connection, bytes), waits, this.#name);
    connection.link = link;
    this.#updatePause(connection);
    const outer: Link = {
      receive: (bytes) => {
        if (this.#closing !== null) throw this.#closedError();
        link.receive(bytes);
      },
      close: () => this.#disconnect(connection),
      setPaused: (isPaused) => {
        connection.isPaused = isPaused;
        this.#updatePause(connection);
      },
    };
    return outer;
  }

  /** Resolves once all changes so far are durable and sent. After a failed write it tries again. */
  settled(): Promise<void> {
    return this.#flush();
  }

  /** Saves and sends what is pending, and ends the replica's WebSockets and NATS links. */
  close(): Promise<void> {
    if (this.#closing !== null) return this.#closing.catch(() => {});
    markClosed(this);
    this.#closing = this.#flush().finally(() => {
      clearTimeout(this.#retry);
      for (const connection of this.#connections) this.#end(connection);
      return this.#storage.close();
    });
    return this.#closing;
  }

  #closedError(): LightconeError {
    return new LightconeError('LC_CLOSED', `${this.#storage.name} is closed, and the change was not saved: open it again`);
  }

  #load(record: Uint8Array, isShared: boolean): void {
    try {
      this.#replication.load(record, { isShared });
    } catch (error) {
      if (!isCallbackError(error))
        throw error instanceof LightconeError
          ? new LightconeError(error.code, `${this.#storage.name}: ${error.message}`, {}, error)
          : error;
      logError(error);
    }
    if (isShared) this.#bytesSinceSnapshot += record.length;
  }

  #enqueue(connection: Connection, message: Uint8Array): void {
    const messages = this.#outbox.get(connection) ?? [];
    messages.push(message);
    this.#outbox.set(connection, messages);
    void this.#flush();
  }

  #disconnect(connection: Connection): void {
    connection.link?.close();
    this.#connections.delete(connection);
    this.#outbox.delete(connection);
  }

  #end(connection: Connection): void {
    this.#disconnect(connection);
    connection.onEnd();
  }

  /** While nothing can be saved, nothing is sent, and messages must not pile up. */
  #updatePause({ link, isPaused }: Connection): void {
    link?.setPaused?.(isPaused || this.#failures > 0);
  }

  /** Schedules a write after the running one. Everything up to its start goes into it. */
  #flush(): Promise<void> {
    if (this.#isWriteOpen || this.#closing !== null) return this.#lastWrite;
    this.#isWriteOpen = true;
    const write = (): Promise<void> => {
      this.#isWriteOpen = false;
      return this.#write();
    };
    this.#lastWrite = this.#lastWrite.then(write, write);
    // Only a caller that waits gets the error.
    this.#lastWrite.catch(() => {});
    return this.#lastWrite;
  }

  async #write(): Promise<void> {
    const [records, outbox] = [this.#records, this.#outbox];
    this.#records = [];
    this.#outbox = new Map();
    this.#bytesSinceSnapshot += byteCount(records);
    try {
      await this.#save(records);
    } catch (error) {
      this.#keepUnsaved(records, error);
      this.#failed(outbox);
      throw error;
    }
    for (const [connection, messages] of outbox) this.#sendAll(connection, messages);
    if (this.#failures === 0) return;
    this.#failures = 0;
    clearTimeout(this.#retry);
    for (const connection of this.#connections) this.#updatePause(connection);
    // Sends what the paused connections missed.
    await this.#write();
  }

  async #save(records: readonly Uint8Array[]): Promise<void> {
    if (this.#needsSnapshot) {
      await this.#replace(this.#replication.snapshot());
      this.#needsSnapshot = false;
    } else if (records.length > 0) {
      const isReplaced = this.#isSnapshotDue() && (await this.#replaceIfRoom(this.#replication.snapshot()));
      if (!isReplaced) await this.#storage.append(records);
    }
  }

  /** Keeps the records of a failed write for the next one, unless a snapshot is needed or smaller. */
  #keepUnsaved(records: readonly Uint8Array[], error: unknown): void {
    const bytes = byteCount(records);
    this.#needsSnapshot ||= !isCleanFailure(error) || bytes > Math.max(LEAST_BYTES, 2 * this.#snapshotBytes);
    this.#bytesSinceSnapshot = Math.max(0, this.#bytesSinceSnapshot - bytes);
    if (!this.#needsSnapshot) this.#records = [...records, ...this.#records];
  }

  #failed(unsent: ReadonlyMap<Connection, readonly Uint8Array[]>): void {
    for (const [connection, messages] of unsent)
      if (this.#connections.has(connection)) this.#outbox.set(connection, [...messages, ...(this.#outbox.get(connection) ?? [])]);
    clearTimeout(this.#retry);
    this.#retry = unref(setTimeout(() => void this.#flush(), Math.min(MAX_RETRY_MS, FIRST_RETRY_MS * 2 ** this.#failures)));
    this.#failures++;
    for (const connection of this.#connections) this.#updatePause(connection);
  }

  #sendAll(connection: Connection, messages: readonly Uint8Array[]): void {
    for (const message of messages) {
      if (!this.#connections.has(connection)) return;
      try {
        connection.send(message);
      } catch (error) {
        logError(error);
        this.#end(connection);
      }
    }
  }

  #isSnapshotDue(): boolean {
    return this.#bytesSinceSnapshot > Math.max(LEAST_BYTES, 2 * this.#snapshotBytes);
  }

  /** False if there is no room for it. An append may still fit. */
  async #replaceIfRoom(snapshot: Uint8Array): Promise<boolean> {
    try {
      await this.#replace(snapshot);
      return true;
    } catch (error) {
      if (isCleanFailure(error)) return false;
      throw error;
    }
  }

  async #replace(snapshot: Uint8Array): Promise<void> {
    this.#bytesSinceSnapshot = 0;
    this.#snapshotBytes = snapshot.length;
    await this.#storage.replace(snapshot);
  }
}

const byteCount = (records: readonly Uint8Array[]): number => records.reduce((sum, { length }) => sum + length, 0);
