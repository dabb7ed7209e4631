/** An engine on one connection: transactions and reads take turns, so nobody sees what is not committed. */
import type { EngineCapabilities, View } from './capabilities.ts';
import type { Engine, Reader, Transaction } from './engine.ts';
import { InFlight } from './in-flight.ts';
import { Listeners } from './listeners.ts';
import { Mutex } from './mutex.ts';

/** One connection to a database. It is asked for one thing at a time. */
export interface Connection extends Transaction, Pick<EngineCapabilities, 'countAfter'> {
  /** Waits for other writers. */
  begin(): Promise<void> | void;
  commit(): Promise<void> | void;
  /** Does nothing if no transaction is open. */
  rollback(): Promise<void> | void;
  view?(): Promise<View | undefined>;
  checkComplete?(): Promise<void>;
  /** As in `Engine`, among processes. */
  claim(name: string): Promise<boolean>;
  release(name: string): Promise<void>;
  /** Calls back when other processes have written. Returns how to stop. */
  watch(changed: () => void): () => void;
  close(): Promise<void> | void;
}

export class SerialEngine<C extends Connection = Connection> implements Engine {
  readonly #connection: C;
  readonly #mutex = new Mutex();
  readonly #inFlight = new InFlight();
  readonly #listeners = new Listeners();
  readonly #claimed = new Set<string>();
  #stopWatching: (() => void) | undefined;

  constructor(connection: C) {
    this.#connection = connection;
  }

  read: Reader['read'] = (...asked) => this.#exclusive(() => this.#connection.read(...asked));
  version: Reader['version'] = (stream) => this.#exclusive(() => this.#connection.version(stream));
  head: Reader['head'] = () => this.#exclusive(() => this.#connection.head());
  document: Reader['document'] = (...asked) => this.#exclusive(() => this.#connection.document(...asked));
  documents: Reader['documents'] = (...asked) => this.#exclusive(() => this.#connection.documents(...asked));
  countAfter: EngineCapabilities['countAfter'] = (...asked) => this.#exclusive(() => this.#connection.countAfter(...asked));
  highestPosition: EngineCapabilities['highestPosition'] = () => this.head();

  /** Without a second connection, the view is the store itself, and shows later writes. */
  async view(): Promise<View> {
    const { read, version, head, document, documents } = this;
    const checkComplete = (): Promise<void> => this.#exclusive(async () => this.#connection.checkComplete?.());
    const separate = await this.#exclusive(async () => this.#connection.view?.());
    return separate ?? { read, version, head, document, documents, checkComplete, close: async () => {} };
  }

  claim(name: string): Promise<boolean> {
    return this.#exclusive(async () => {
      if (this.#claimed.has(name) || !(await this.#connection.claim(name))) return false;
      this.#claimed.add(name);
      return true;
    });
  }

  release(name: string): Promise<void> {
    return this.#mutex.runExclusive(async () => {
      this.#claimed.delete(name);
      await this.#connection.release(name);
    });
  }

  /** Every transaction is alone. */
  transact<T>(work: (transaction: C) => Promise<T>, _alone?: boolean): Promise<T> {
    const connection = this.#connection;
    return this.#exclusive(async () => {
      try {
        await connection.begin();
        const headBefore = this.#listeners.size > 0 ? await connection.head() : undefined;
        const result = await work(connection);
        const hasAppended = this.#listeners.size > 0 && (await connection.head()) !== headBefore;
        await connection.commit();
        if (hasAppended) this.#listeners.tell();
        return result;
      } catch (error) {
        await connection.rollback();
        throw error;
      }
    });
  }

  onEvents(listener: () => void): () => void {
    this.#inFlight.refuseIfClosed();
    const remove = this.#listeners.add(listener);
    this.#stopWatching ??= this.#connection.watch(() => this.#listeners.tell());
    return () => {
      remove();
      if (this.#listeners.size === 0) this.#stopWatchingNow();
    };
  }

  /** Waits for what was asked before. */
  async close(): Promise<void> {
    this.#stopWatchingNow();
    await this.#inFlight.close();
    await this.#connection.close();
  }

  #exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#inFlight.run(() => this.#mutex.runExclusive(work));
  }

  #stopWatchingNow(): void {
    this.#stopWatching?.();
    this.#stopWatching = undefined;
  }
}
