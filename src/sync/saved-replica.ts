/**
 * A replica that outlives its process: its data, its name, and the changes that others still need. Nobody hears of a change
 * before it is saved. So a crash loses only what nobody else has seen, and after days offline only what is missing is sent.
 */
import { LightconeError, Reader } from '../core/index.ts';
import { type Change, type Link, type Replicated, Replication, type ReplicationOptions } from '../crdt/index.ts';
import type { Connects } from './connects.ts';

/** Records in the order in which they were written, for example `fileStorage` and `indexedDbStorage`. */
export interface Storage {
  /** The location, for error messages. */
  readonly name: string;
  /** `isWhole` is false if the last records may be lost. Throws if nothing can be read. */
  read(): Promise<{ readonly records: readonly Uint8Array[]; readonly isWhole: boolean }>;
  /** Resolves once the record is durable. */
  append(records: readonly Uint8Array[]): Promise<void>;
  /** Replaces all records with this one, atomically. */
  replace(record: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

/** Beyond this many bytes of records, and twice the last snapshot, there is a new snapshot. */
const LEAST_BYTES = 65_536;

/** The name in a snapshot stands behind its two first bytes. */
const nameIn = (snapshot: Uint8Array): string => new Reader(snapshot, 2).text();

/** Short, and never the same twice: 80 random bits. */
const newName = (): string => Array.from(crypto.getRandomValues(new Uint8Array(10)), (byte) => byte.toString(16).padStart(2, '0')).join('');

/** All replicated types. */
export interface AnyData {
  readonly value: unknown;
  merge(change: never): boolean;
  state(): Change;
}

export class SavedReplica<T extends AnyData> implements Connects {
  /** The replicated data: `publish` its changes. */
  readonly data: T;
  readonly #replication: Replication<Change>;
  readonly #storage: Storage;
  /** All that was written so far is durable. */
  #saved: Promise<void> = Promise.resolve();
  /** Records that wait to be written together. */
  #waiting: Uint8Array[] | null = null;
  #bytes = 0;
  #snapshotBytes = 0;

  private constructor(storage: Storage, name: string, create: (name: string) => T, options: SavedOptions) {
    this.data = create(name);
    this.#storage = storage;
    this.#replication = new Replication<Change>(this.data as unknown as Replicated<unknown, Change>, {
      ...options,
      name,
      onRecord: (record) => this.#append(record),
    });
  }

  /**
   * `create` gets the name of the replica: the one that was saved, or a new one if the last records may be lost, since others
   * may have seen them.
   */
  static async open<T extends AnyData>(
    storage: Storage,
    create: (name: string) => T,
    options: SavedOptions = {},
  ): Promise<SavedReplica<T>> {
    try {
      const { records, isWhole } = await storage.read();
      const [snapshot] = records;
      const goesOn = isWhole && options.isCopy !== true && snapshot !== undefined;
      const replica = new SavedReplica<T>(storage, goesOn ? nameIn(snapshot) : newName(), create, options);
      for (const record of records) replica.#load(record);
      if (goesOn) replica.#snapshotBytes = snapshot.length;
      else replica.#replace();
      await replica.#saved;
      return replica;
    } catch (error) {
      await storage.close();
      throw error;
    }
  }

  /** Resolves once the change is durable; then it is sent. Call it right after the change. */
  publish(change: ReturnType<T['state']>): Promise<void> {
    this.#replication.publish(change);
    return this.#saved;
  }

  /** See `Replication`. */
  get measures(): ReadonlyMap<string, number> {
    return this.#replication.measures;
  }

  connect(send: (bytes: Uint8Array) => void, waits = false): Link {
    const sendSaved = (bytes: Uint8Array): void => {
      // What cannot be saved is not sent either; `publish` and `close` say why.
      this.#saved.then(
        () => send(bytes),
        () => {},
      );
    };
    return this.#replication.connect(sendSaved, waits);
  }

  /** Resolves once all changes so far are durable and sent. */
  settled(): Promise<void> {
    return this.#saved;
  }

  async close(): Promise<void> {
    try {
      await this.#saved;
    } finally {
      await this.#storage.close();
    }
  }

  #load(record: Uint8Array): void {
    try {
      this.#replication.load(record);
    } catch (error) {
      throw error instanceof LightconeError ? new LightconeError(error.code, `${this.#storage.name}: ${error.message}`, {}, error) : error;
    }
  }

  #append(record: Uint8Array): void {
    this.#bytes += record.length;
    if (this.#bytes > Math.max(LEAST_BYTES, 2 * this.#snapshotBytes)) return this.#replace();
    if (this.#waiting !== null) return void this.#waiting.push(record);
    const records = [record];
    this.#waiting = records;
    this.#write(() => {
      if (this.#waiting === records) this.#waiting = null;
      return this.#storage.append(records);
    });
  }

  #replace(): void {
    const snapshot = this.#replication.snapshot();
    // What comes after it is written after it.
    this.#waiting = null;
    [this.#bytes, this.#snapshotBytes] = [0, snapshot.length];
    this.#write(() => this.#storage.replace(snapshot));
  }

  #write(work: () => Promise<void>): void {
    this.#saved = this.#saved.then(work);
    // A caller that waits for it hears of it.
    this.#saved.catch(() => {});
  }
}

export interface SavedOptions extends Omit<ReplicationOptions, 'name' | 'onRecord'> {
  /** The storage was copied from another device, or from a backup: the replica goes on under a name of its own. */
  readonly isCopy?: boolean;
}

/** An error of the platform, in one sentence. */
export const storageError = (what: string, cause: unknown): LightconeError => {
  const { code, name, message } = cause as { readonly code?: unknown; readonly name?: string; readonly message?: string };
  const full = code === 'ENOSPC' || name === 'QuotaExceededError';
  return new LightconeError(full ? 'LC_DISK_FULL' : 'LC_FILE', `${what}: ${typeof code === 'string' ? code : message}`, {}, cause);
};
