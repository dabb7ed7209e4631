/**
 * Records of a replica in the browser's IndexedDB, one database each. Any number of tabs append to it, each under its own writer
 * name, and read what the others appended: keys grow in the order of commits. A snapshot replaces only the records that its tab
 * has merged, in one transaction. So no tab leads, and none is missed when it closes or crashes.
 */
import { LightconeError } from '../../base/core/index.ts';
import { logError, storageError } from './errors.ts';
import { unref } from './pacing.ts';
import type { Storage } from './saved-replica.ts';

// The little that is used of the browser, since modules compile without its types.
interface Asked<T> {
  readonly result: T;
  readonly error: unknown;
  onsuccess: (() => void) | null;
  onerror: (() => void) | null;
}
interface Records {
  add(record: Uint8Array): Asked<number>;
  delete(keys: unknown): Asked<unknown>;
  getAll(keys: unknown): Asked<readonly Uint8Array[]>;
  getAllKeys(keys: unknown): Asked<readonly number[]>;
}
interface Transaction {
  readonly error: unknown;
  oncomplete: (() => void) | null;
  onabort: (() => void) | null;
  abort(): void;
  objectStore(name: string): Records;
}
interface Database {
  onclose: (() => void) | null;
  onversionchange: (() => void) | null;
  close(): void;
  createObjectStore(name: string, options: { readonly autoIncrement: boolean }): unknown;
  transaction(name: string, mode: 'readonly' | 'readwrite', options: { readonly durability: 'strict' }): Transaction;
}
interface Browser {
  readonly indexedDB?: { open(name: string, version: number): Asked<Database> & { onupgradeneeded: (() => void) | null } };
  readonly IDBKeyRange: { lowerBound(key: number, isOpen: boolean): unknown; upperBound(key: number): unknown };
  readonly BroadcastChannel?: new (name: string) => { onmessage: (() => void) | null; postMessage(message: null): void; close(): void };
  readonly navigator?: {
    readonly locks?: {
      request(name: string, options: { readonly mode: 'shared'; readonly signal: AbortSignal }, work: () => Promise<void>): Promise<void>;
    };
  };
}

const browser = globalThis as unknown as Browser;
const RECORDS = 'records';
const LOCK_MS = 3000;
/** A tab may crash between its commit and its broadcast. */
const POLL_MS = 2000;

/** One connection to the database. Keys mean nothing on the next one: the database may have been deleted in between. */
class Connection {
  readonly #database: Database;
  isLost = false;
  /** All records up to this key were merged. */
  mergedUpTo = 0;
  /** Keys after `mergedUpTo` that this tab wrote. */
  readonly ownKeys = new Set<number>();

  private constructor(database: Database) {
    this.#database = database;
    database.onclose = () => this.close();
    database.onversionchange = () => this.close();
  }

  static open(name: string): Promise<Connection> {
    const { indexedDB } = browser;
    if (indexedDB === undefined) throw new LightconeError('LC_ENVIRONMENT', 'there is no IndexedDB here: it is part of browsers');
    return new Promise((resolve, reject) => {
      const request = indexedDB.open(name, 1);
      request.onupgradeneeded = () => request.result.createObjectStore(RECORDS, { autoIncrement: true });
      request.onsuccess = () => resolve(new Connection(request.result));
      request.onerror = () => reject(request.error);
    });
  }

  /** Resolves with the result of `work` once the transaction is committed. */
  transact<T>(mode: 'readonly' | 'readwrite', work: (records: Records) => T): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const transaction = this.#database.transaction(RECORDS, mode, { durability: 'strict' });
      transaction.onabort = () => reject(transaction.error);
      try {
        const result = work(transaction.objectStore(RECORDS));
        transaction.oncomplete = () => resolve(result);
      } catch (error) {
        transaction.abort();
        throw error;
      }
    }).catch((error: unknown) => {
      // Not every browser reports a lost connection by an event.
      if (['InvalidStateError', 'UnknownError'].includes((error as Error | null)?.name ?? '')) this.close();
      throw error;
    });
  }

  /** Passes the records that were not merged yet to `merge`, in order. A record at which it throws is read again next time. */
  async readNew(merge: (record: Uint8Array) => void): Promise<void> {
    const range = browser.IDBKeyRange.lowerBound(this.mergedUpTo, true);
    const [keys, records] = await this.transact('readonly', (store) => [store.getAllKeys(range), store.getAll(range)] as const);
    for (const [i, key] of keys.result.entries()) {
      if (this.isLost) return;
      if (!this.ownKeys.delete(key)) merge(records.result[i] as Uint8Array);
      this.mergedUpTo = key;
    }
  }

  close(): void {
    this.isLost = true;
    this.#database.close();
  }
}

class IndexedDbStorage implements Storage {
  readonly name: string;
  #connection: Connection | null = null;
  /** The connection was opened again, and the database may lack this tab's earlier records. */
  #needsSnapshot = false;
  #reopening: Promise<Connection> | null = null;
  #channel: InstanceType<NonNullable<Browser['BroadcastChannel']>> | null = null;
  #poll: ReturnType<typeof setInterval> | undefined;
  #unlock = (): void => {};

  constructor(name: string) {
    this.name = `lightcone: ${name}`;
  }

  async read(): Promise<{ readonly records: readonly Uint8Array[]; readonly isWhole: boolean }> {
    await this.#lock();
    try {
      const records: Uint8Array[] = [];
      this.#connection = await Connection.open(this.name);
      await this.#connection.readNew((record) => records.push(record));
      if (this.#connection.isLost) throw new Error('it was deleted meanwhile');
      return { records, isWhole: true };
    } catch (error) {
      throw storageError(`${JSON.stringify(this.name)} cannot be read`, error);
    }
  }

  /** Tabs of a release without sharing hold this lock exclusively, and their snapshots would clear our records. */
  async #lock(): Promise<void> {
    const locks = browser.navigator?.locks;
    // Such a release does not run without locks.
    if (locks === undefined) return;
    await new Promise<void>((taken, failed) => {
      const hold = (): Promise<void> => {
        taken();
        return new Promise((done) => {
          this.#unlock = done;
        });
      };
      locks.request(this.name, { mode: 'shared', signal: AbortSignal.timeout(LOCK_MS) }, hold).catch(failed);
    }).catch((error: unknown) => {
      const said = `${JSON.stringify(this.name)} is open in a tab with an older version of the application: close or reload that tab`;
      throw new LightconeError('LC_FILE', said, { name: this.name }, error);
    });
  }

  watch(onRecord: (record: Uint8Array) => void): void {
    let isReading = false;
    let isDue = false;
    let lastError = '';
    const read = async (): Promise<void> => {
      isDue = true;
      if (isReading) return;
      isReading = true;
      try {
        while (isDue && this.#connection !== null) {
          isDue = false;
          await (await this.#connected()).readNew(onRecord);
        }
      } catch (error) {
        if (this.#connection !== null && String(error) !== lastError) logError(storageError(`${this.name} cannot be read`, error));
        lastError = String(error);
      }
      isReading = false;
    };
    this.#channel = browser.BroadcastChannel === undefined ? null : new browser.BroadcastChannel(this.name);
    if (this.#channel !== null) this.#channel.onmessage = read;
    this.#poll = unref(setInterval(read, POLL_MS));
    void read();
  }

  async #connected(): Promise<Connection> {
    const closed = (): LightconeError => new LightconeError('LC_CLOSED', `${JSON.stringify(this.name)} is not open: open it again`);
    if (this.#connection === null) throw closed();
    if (!this.#connection.isLost) return this.#connection;
    this.#needsSnapshot = true;
    this.#reopening ??= Connection.open(this.name).finally(() => {
      this.#reopening = null;
    });
    const connection = await this.#reopening;
    if (this.#connection === null) {
      connection.close();
      throw closed();
    }
    this.#connection = connection;
    return connection;
  }

  append(records: readonly Uint8Array[]): Promise<void> {
    return this.#write(records, () => {
      // The failure makes `SavedReplica` write a snapshot.
      if (this.#needsSnapshot) throw new Error('the browser closed or deleted it; the next write saves everything again');
    });
  }

  async replace(record: Uint8Array): Promise<void> {
    // The snapshot covers what was merged until now, not what is merged while the transaction waits.
    const covered = this.#connection;
    const [upTo, ownKeys] = [covered?.mergedUpTo ?? 0, [...(covered?.ownKeys ?? [])]];
    await this.#write([record], (store, connection) => {
      this.#needsSnapshot = false;
      if (connection !== covered) return;
      store.delete(browser.IDBKeyRange.upperBound(upTo));
      for (const key of ownKeys) store.delete(key);
    });
    for (const key of ownKeys) covered?.ownKeys.delete(key);
  }

  async #write(records: readonly Uint8Array[], before: (store: Records, connection: Connection) => void): Promise<void> {
    try {
      const connection = await this.#connected();
      const added = await connection.transact('readwrite', (store) => {
        before(store, connection);
        return records.map((record) => store.add(record));
      });
      for (const { result } of added) if (result > connection.mergedUpTo) connection.ownKeys.add(result);
      this.#channel?.postMessage(null);
    } catch (error) {
      throw storageError(`${JSON.stringify(this.name)} cannot be written`, error);
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#poll);
    this.#channel?.close();
    this.#channel = null;
    this.#connection?.close();
    this.#connection = null;
    this.#unlock();
  }
}

/** For `SavedReplica.open`, in a browser. Tabs that open the same name share the replica. */
export const indexedDbStorage = (name: string): Storage => new IndexedDbStorage(name);
