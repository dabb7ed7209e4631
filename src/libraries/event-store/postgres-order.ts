/** Makes sure that committed events have their place in the order of reading (see postgres-schema.ts). */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import { PENDING } from './postgres-schema.ts';
import { type PostgresPool, type Queries, sqlStateOf } from './postgres-session.ts';

/** Events that are appended within this time are ordered together. It doubles while appends go on, which keeps their cost low. */
const BATCH_MS = 20;
const MAX_BATCH_MS = 160;
/** Nobody says when a caller commits, so its transaction is polled, with pauses that grow up to this. */
const MAX_CALLER_POLL_MS = 500;
/** How long a reader that cannot order events waits for them. */
const WAIT_MS = 2000;
/** PostgreSQL's errors for writing on a standby. */
const ON_STANDBY = ['25006', '0A000'];

const LAST_TX = 'SELECT max(tx) FROM lightcone.events';

/** Polls with growing pauses, and throws LC_BEHIND if it takes too long. */
async function waitFor(isDone: () => Promise<boolean>, refusal: string): Promise<void> {
  for (let waited = 0, pause = 1; !(await isDone()); waited += pause, pause = Math.min(2 * pause, 100)) {
    if (waited >= WAIT_MS) throw new LightconeError('LC_BEHIND', refusal);
    await sleep(pause);
  }
}

/** In format 1, the order is final once all transactions with lower ids have ended. Returns the `tx` before which it is. */
export async function settleFormat1(database: Queries): Promise<string> {
  const [[end] = []] = await database.query(`SELECT coalesce((${LAST_TX} WHERE tx < ${PENDING}), 0) + 1`);
  const isSettled = `SELECT 1 FROM pg_current_snapshot() AS now
    WHERE pg_snapshot_xmin(now)::text::bigint >= $1 OR pg_snapshot_xmax(now)::text::bigint < $1`;
  await waitFor(
    async () => (await database.query(isSettled, end)).length > 0,
    `${database.name} has a store of format 1 and an old open transaction, so events could be missed: end it, or upgrade the store`,
  );
  return String(end);
}

export class EventOrder {
  readonly #pool: PostgresPool;
  readonly #onOrdered: () => void;
  #running: Promise<unknown> = Promise.resolve();
  #queued: Promise<void> | undefined;
  #batchTimer: NodeJS.Timeout | undefined;
  #callerTimer: NodeJS.Timeout | undefined;
  #isBatchDue = false;
  /** The ids of callers' transactions that have appended and were not seen to end. */
  readonly #callers = new Set<string>();

  constructor(pool: PostgresPool, onOrdered: () => void) {
    this.#pool = pool;
    this.#onOrdered = onOrdered;
  }

  /** Resolves when all events that were committed before the call are in the order. Simultaneous calls share one statement. */
  settle(): Promise<void> {
    const start = (): Promise<void> => {
      this.#queued = undefined;
      return this.#orderPending();
    };
    this.#queued ??= this.#running.then(start, start);
    this.#running = this.#queued;
    return this.#queued;
  }

  /** After a commit. Readers do not depend on this, but it wakes those that wait. */
  appended(): void {
    this.#isBatchDue = true;
    if (this.#batchTimer === undefined) this.#runBatch();
  }

  /** After an append in a caller's transaction. */
  appendedByCaller(transactionId: string): void {
    this.#callers.add(transactionId);
    if (this.#callerTimer === undefined) this.#pollCallers(BATCH_MS / 4);
  }

  async close(): Promise<void> {
    const isDue = this.#isBatchDue || this.#callers.size > 0;
    this.#callers.clear();
    clearTimeout(this.#batchTimer);
    clearTimeout(this.#callerTimer);
    this.#isBatchDue = false;
    await (isDue ? this.settle() : this.#running).catch(() => {});
  }

  #pollCallers(pauseMs: number): void {
    const poll = async (): Promise<void> => {
      const ended = 'SELECT id FROM unnest($1::xid8[]) AS id WHERE pg_visible_in_snapshot(id, pg_current_snapshot())';
      const rows = await this.#pool.query(ended, [...this.#callers]).catch(() => []);
      const hasEnded = rows.filter(([id]) => this.#callers.delete(String(id))).length > 0;
      if (hasEnded) this.appended();
      this.#callerTimer = undefined;
      if (this.#callers.size > 0) this.#pollCallers(hasEnded ? BATCH_MS : Math.min(2 * pauseMs, MAX_CALLER_POLL_MS));
    };
    this.#callerTimer = setTimeout(() => void poll(), pauseMs).unref();
  }

  #runBatch(pauseMs = BATCH_MS): void {
    this.#batchTimer = undefined;
    if (!this.#isBatchDue) return;
    this.#isBatchDue = false;
    this.#batchTimer = setTimeout(() => this.#runBatch(Math.min(2 * pauseMs, MAX_BATCH_MS)), pauseMs);
    // If it fails, the next reader orders the events, and reports the error.
    this.settle().catch(() => {});
  }

  async #orderPending(): Promise<void> {
    if ((await this.#pool.query(LAST_TX))[0]?.[0] !== PENDING) return;
    try {
      await this.#pool.query('SET TRANSACTION ISOLATION LEVEL READ COMMITTED, READ WRITE; SELECT lightcone.order_events()');
    } catch (error) {
      if (!ON_STANDBY.includes(sqlStateOf(error))) throw error;
      return this.#waitForPrimary();
    }
    this.#onOrdered();
  }

  async #waitForPrimary(): Promise<void> {
    const [[pending] = []] = await this.#pool.query(`SELECT array_agg(position) FROM lightcone.events WHERE tx = ${PENDING}`);
    const stillPending = `SELECT 1 FROM lightcone.events WHERE position = ANY ($1::bigint[]) AND tx = ${PENDING} LIMIT 1`;
    await waitFor(
      async () => (await this.#pool.query(stillPending, pending)).length === 0,
      `${this.#pool.name} is a replica, and its newest events are not in order yet: read the store on the primary once, or end the replication`,
    );
  }
}
