/**
 * The engine for PostgreSQL. Writers work side by side, and readers see every committed event, whatever transactions are
 * open. In one stream, positions are in order. Between streams, an event whose transaction ends late is read late.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import type { EngineCapabilities, SimpleAppend, View, WriteScope } from './capabilities.ts';
import type { Engine, Reader } from './engine.ts';
import { onlyStreamOf, type Recorded } from './event.ts';
import { InFlight } from './in-flight.ts';
import { Listeners } from './listeners.ts';
import { KeyedMutex } from './mutex.ts';
import { LOST_RACE, writeAsCaller } from './postgres-caller.ts';
import { END_IF_SILENT, PostgresClaims } from './postgres-claims.ts';
import { PostgresListener } from './postgres-listener.ts';
import { type Locks, locksFor, takeLocks, wholeStore } from './postgres-locks.ts';
import { EventOrder, settleFormat1 } from './postgres-order.ts';
import { describeEmptyTable, FORMAT, PENDING, readFormat, setUp } from './postgres-schema.ts';
import { PostgresPool, type PostgresSession, sqlStateOf } from './postgres-session.ts';
import { callAppend, PostgresReader, PostgresTransaction } from './postgres-statements.ts';
import { openView } from './postgres-view.ts';
import { damaged } from './stored-row.ts';

const POOL_SIZE = 10;
/** How often a transaction begins anew because others were faster. */
const ATTEMPTS = 100;
/**
 * A writer waits for a lock in slices of this time, with pauses. During a long wait it must not keep a connection of the pool, or
 * stand in the server's queue before writers that could go on.
 */
const LOCK_WAIT_MS = 200;
const MAX_LOCK_PAUSE_MS = 1000;
const MAX_LOCK_WAIT_MS = 60_000;
const LOCK_TIMEOUT = '55P03';
/** How often it looks for events without notifications, as behind a pooler. */
const POLL_MS = 100;
/** With notifications it looks at every tenth of these times: one may have been lost with a connection. */
const POLLS_SKIPPED = 10;
/** PostgreSQL's errors for a missing privilege, and for a read-only session. */
const NOT_ALLOWED = ['42501', '25006'];

export interface PostgresOptions {
  readonly poolSize?: number | undefined;
  /** Neither creates nor upgrades a store. */
  readonly mustExist?: boolean | undefined;
}

export class PostgresEngine implements Engine, EngineCapabilities {
  readonly #url: string;
  readonly #now: () => number;
  readonly #mustExist: boolean;
  readonly #pool: PostgresPool;
  /** Reads committed events, also pending ones. */
  readonly #committed: PostgresReader;
  readonly #order: EventOrder;
  readonly #listener: PostgresListener;
  readonly #claims: PostgresClaims;
  readonly #listeners = new Listeners();
  readonly #inFlight = new InFlight();
  /** Writers that would wait for each other in the server wait here, in the order of their calls and without a connection. */
  readonly #writers = new KeyedMutex<string | Locks>();
  #format = 0;
  #opening: Promise<void> | undefined;
  #pollTimer: NodeJS.Timeout | undefined;

  constructor(url: string, now: () => number, { poolSize = POOL_SIZE, mustExist = false }: PostgresOptions = {}) {
    if (!Number.isSafeInteger(poolSize) || poolSize < 1)
      throw new LightconeError('LC_USAGE', `poolSize is ${poolSize}: use a whole number from 1`);
    this.#url = url;
    this.#now = now;
    this.#mustExist = mustExist;
    this.#pool = new PostgresPool(url, poolSize);
    this.#committed = new PostgresReader(this.#pool);
    this.#order = new EventOrder(this.#pool, () => this.#listeners.tell());
    this.#listener = new PostgresListener(
      url,
      () => this.#listeners.tell(),
      () => this.#claims.sessionLost(),
    );
    this.#claims = new PostgresClaims(this.#pool, this.#listener);
  }

  read: Reader['read'] = (filter, span, limit) =>
    this.#reading(async () => (onlyStreamOf(filter) === undefined ? await this.#ordered() : this.#committed).read(filter, span, limit));
  head: Reader['head'] = () => this.#reading(async () => (await this.#ordered()).head());
  version: Reader['version'] = (stream) => this.#reading(() => this.#committed.version(stream));
  document: Reader['document'] = (...asked) => this.#reading(() => this.#committed.document(...asked));
  documents: Reader['documents'] = (...asked) => this.#reading(() => this.#committed.documents(...asked));
  countAfter: EngineCapabilities['countAfter'] = (...asked) => this.#reading(() => this.#committed.countAfter(...asked));
  highestPosition: EngineCapabilities['highestPosition'] = () => this.#reading(() => this.#committed.highestPosition());

  fingerprint: EngineCapabilities['fingerprint'] = (position) => this.#reading(async () => (await this.#ordered()).fingerprint(position));
  eventsAt: EngineCapabilities['eventsAt'] = (positions) => this.#reading(() => this.#committed.eventsAt(positions));
  heldClaim: EngineCapabilities['heldClaim'] = (name) => this.#claims.held(name);

  view(): Promise<View> {
    return this.#reading(async () => {
      // The view has pending events, too, so a store that cannot be written can still be exported.
      if (this.#format === FORMAT) await this.#order.settle().catch(() => {});
      return openView(this.#url);
    });
  }

  async appendAtOnce(append: SimpleAppend): Promise<readonly Recorded[] | null> {
    const { stream, events, expectedVersion = 0 } = append;
    if (events.length === 0 || !Number.isSafeInteger(expectedVersion)) return null;
    const locks = locksFor({ ...append, reads: undefined, alone: false });
    const appended = await this.#writing(stream, (session) =>
      callAppend((...query) => session.commit(...query), append, locks, this.#now(), LOCK_WAIT_MS),
    );
    if (appended !== null) this.#order.appended();
    return appended;
  }

  write<T>(scope: WriteScope, work: (transaction: PostgresTransaction) => Promise<T>): Promise<T> {
    const { caller } = scope;
    if (caller === undefined) {
      const locks = locksFor(scope);
      return this.#writing(locks === wholeStore ? locks : scope.stream, (session) => this.#transaction(session, locks, work));
    }
    // With a pooler that has no connection left, the store's own pool could wait for the caller for ever.
    const prepare = async (session: PostgresSession): Promise<void> => {
      if (this.#format !== FORMAT && (await readFormat(session)) !== FORMAT) await this.#openForWriting();
      this.#format = FORMAT;
    };
    const onAppended = (transactionId: string): void => this.#order.appendedByCaller(transactionId);
    return this.#inFlight.run(() => writeAsCaller(caller, scope, { now: this.#now, prepare, onAppended }, work));
  }

  transact<T>(work: (transaction: PostgresTransaction) => Promise<T>, alone = false): Promise<T> {
    if (alone) return this.#writing(wholeStore, (session) => this.#transaction(session, wholeStore, work));
    return this.#inSnapshot(work, false);
  }

  transactBriefly: EngineCapabilities['transactBriefly'] = (work) => this.#inSnapshot(work, true);

  claim(name: string): Promise<boolean> {
    return this.#inFlight.run(async () => {
      await this.#openForWriting();
      return this.#claims.claim(name);
    });
  }

  release(name: string): Promise<void> {
    // After `close` there is nothing left to release.
    return this.#inFlight.run(() => this.#claims.release(name)).catch(() => {});
  }

  onEvents(listener: () => void): () => void {
    this.#inFlight.refuseIfClosed();
    const remove = this.#listeners.add(listener);
    if (this.#pollTimer === undefined) this.#startPolling();
    return () => {
      remove();
      if (this.#listeners.size > 0) return;
      clearInterval(this.#pollTimer);
      this.#pollTimer = undefined;
    };
  }

  /** Waits for what was asked before. */
  async close(): Promise<void> {
    clearInterval(this.#pollTimer);
    await this.#inFlight.close();
    await this.#order.close();
    await this.#claims.close();
    await this.#listener.close();
    await this.#pool.close();
  }

  #startPolling(): void {
    let polls = 0;
    const listen = (): void => void this.#listener.sessionKey().then(() => this.#listeners.tell());
    listen();
    this.#pollTimer = setInterval(() => {
      if (++polls % POLLS_SKIPPED === 0) listen();
      else if (!this.#listener.isListening) this.#listeners.tell();
    }, POLL_MS);
  }

  /** A reader of the events whose order is final, which are all that were committed before the call. */
  async #ordered(): Promise<PostgresReader> {
    if (this.#format < FORMAT) {
      const before = await settleFormat1(this.#pool);
      // Another process may have upgraded it.
      this.#format = await readFormat(this.#pool);
      if (this.#format < FORMAT) return new PostgresReader(this.#pool, before);
    }
    await this.#order.settle();
    return new PostgresReader(this.#pool, PENDING);
  }

  #reading<T>(work: () => Promise<T>): Promise<T> {
    return this.#inFlight.run(async () => {
      if (this.#format === 0) await this.#open();
      return work();
    });
  }

  #writing<T>(key: string | Locks, work: (session: PostgresSession) => Promise<T>): Promise<T> {
    const calledMs = performance.now();
    return this.#inFlight.run(() =>
      this.#writers.runExclusive(key, async () => {
        if (this.#format !== FORMAT) await this.#openForWriting();
        return this.#retrying(work, calledMs);
      }),
    );
  }

  #inSnapshot<T>(work: (transaction: PostgresTransaction) => Promise<T>, isBrief: boolean): Promise<T> {
    return this.#inFlight.run(async () => {
      await this.#openForWriting();
      if (!isBrief) await this.#order.settle();
      return this.#retrying((session) => this.#transaction(session, undefined, work, isBrief ? END_IF_SILENT : ''));
    });
  }

  async #retrying<T>(work: (session: PostgresSession) => Promise<T>, calledMs = performance.now()): Promise<T> {
    for (let races = 0; ; )
      try {
        return await this.#pool.withSession(work);
      } catch (error) {
        if (LOST_RACE.includes(sqlStateOf(error)) && ++races < ATTEMPTS) continue;
        if (sqlStateOf(error) !== LOCK_TIMEOUT) throw error;
        const waitedMs = performance.now() - calledMs;
        if (waitedMs >= MAX_LOCK_WAIT_MS) {
          const message = `${this.#pool.name} did not write anything: another transaction has held a lock for a minute; end it, and try again`;
          throw new LightconeError('LC_OVERLOADED', message, {}, error);
        }
        await sleep(Math.min(waitedMs / 4, MAX_LOCK_PAUSE_MS));
      }
  }

  /** With locks, each statement sees what others committed while it waited. Without them, the transaction sees one moment. */
  async #transaction<T>(
    session: PostgresSession,
    locks: Locks | undefined,
    work: (transaction: PostgresTransaction) => Promise<T>,
    settings = '',
  ): Promise<T> {
    const begin =
      locks === undefined
        ? 'BEGIN ISOLATION LEVEL REPEATABLE READ'
        : `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = ${LOCK_WAIT_MS}; ${takeLocks(locks)}; SET LOCAL lock_timeout TO DEFAULT`;
    const transaction = new PostgresTransaction(session, {
      now: this.#now,
      seesPending: locks !== undefined,
      limitLocks: (own) => locks ?? own,
    });
    const result = await session.transact(`${begin}; ${settings}`, () => work(transaction));
    if (transaction.hasAppended) this.#order.appended();
    return result;
  }

  /** A failure is not remembered: the next call tries again. */
  #open(): Promise<void> {
    this.#opening ??= this.#pool
      .withSession(async (session) => {
        this.#format = await this.#prepare(session);
      })
      .finally(() => {
        this.#opening = undefined;
      });
    return this.#opening;
  }

  /** Returns the format of the store. One of format 1 that cannot be upgraded now can still be read. */
  async #prepare(session: PostgresSession): Promise<number> {
    const format = await readFormat(session);
    if (format === 0 && this.#mustExist) throw new LightconeError('LC_STORE', `${this.#pool.name} has no event store`);
    const problem = format === 0 ? null : await describeEmptyTable(session);
    if (problem !== null) throw damaged(this.#pool.name, problem);
    if (format === FORMAT || this.#mustExist) return format;
    try {
      await setUp(session);
      return FORMAT;
    } catch (error) {
      if (format > 0 && [...NOT_ALLOWED, LOCK_TIMEOUT].includes(sqlStateOf(error))) return format;
      if (!NOT_ALLOWED.includes(sqlStateOf(error))) throw error;
      const message = `${this.#pool.name} has no event store, and this role may not create one: open it once as a role that may`;
      throw new LightconeError('LC_ENVIRONMENT', message, {}, error);
    }
  }

  async #openForWriting(): Promise<void> {
    if (this.#format !== FORMAT) await this.#open();
    if (this.#format === FORMAT) return;
    const message = `${this.#pool.name} has a store of format 1, which could not be upgraded: open it as the owner of its tables, while no long transaction uses them`;
    throw new LightconeError('LC_STORE', message);
  }
}
