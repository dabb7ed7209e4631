/** Writes inside a transaction that the application has opened on its own `pg` client. */
import type { ClientBase } from 'pg';
import { LightconeError } from '../../base/core/index.ts';
import type { WriteScope } from './capabilities.ts';
import type { CallerTransaction } from './event.ts';
import { KeyedMutex } from './mutex.ts';
import { type Locks, locksFor, MAX_LOCKS, takeLocks, wholeStore } from './postgres-locks.ts';
import { PostgresSession, sqlStateOf } from './postgres-session.ts';
import { PostgresTransaction } from './postgres-statements.ts';

/** It fails outside of a transaction, and has no effect inside one. */
const REQUIRE_TRANSACTION = 'SAVEPOINT lightcone; RELEASE lightcone';
const FAIL_TRANSACTION = `DO $$ BEGIN RAISE EXCEPTION 'an append failed half-way: roll the transaction back'; END $$`;
const NO_TIMEOUT_MS = 2 ** 31 - 1;
const NO_TRANSACTION = '25P01';
/** A serialization failure, a deadlock, or a version of a stream that somebody else has taken. */
export const LOST_RACE = ['40001', '40P01', '23505'];

/** Locks do not separate the calls of one transaction, so they take turns. */
const clients = new KeyedMutex<CallerTransaction>();
/** For each client, the id of its transaction and the locks that it holds. */
const held = new WeakMap<CallerTransaction, { readonly id: string; readonly keys: Set<number> }>();

function lockLimiter(caller: CallerTransaction, id: string): (locks: Locks) => Locks {
  const known = held.get(caller);
  const { keys } = known?.id === id ? known : { keys: new Set<number>() };
  held.set(caller, { id, keys });
  return (locks) => {
    if (keys.size <= MAX_LOCKS) for (const key of locks.keys) keys.add(key);
    return keys.size > MAX_LOCKS ? wholeStore : locks;
  };
}

const usage = (problem: string): LightconeError => new LightconeError('LC_USAGE', `the option \`transaction\` ${problem}`);

/** Returns the id of the transaction. */
async function inspect(session: PostgresSession, { alone, reads }: WriteScope): Promise<string> {
  const [[isolation, id] = []] = await session
    .query(`${REQUIRE_TRANSACTION}; SELECT current_setting('transaction_isolation'), pg_current_xact_id()`)
    .catch((error: unknown) => {
      throw sqlStateOf(error) === NO_TRANSACTION ? usage('has no open transaction: pass a client, not a pool, and run BEGIN on it') : error;
    });
  if (isolation === 'read committed' || (!alone && reads === undefined)) return String(id);
  throw usage(`is at ${isolation?.toUpperCase()}, where a condition or an inline projection would miss events: use READ COMMITTED`);
}

export interface CallerOptions {
  readonly now: () => number;
  /** Makes sure that the store exists. */
  readonly prepare: (session: PostgresSession) => Promise<void>;
  /** Gets the id of the transaction. */
  readonly onAppended: (transactionId: string) => void;
}

/**
 * A refusal writes nothing, and leaves the caller's transaction usable. A failure after the events were inserted fails the
 * transaction, like any statement that fails. Rolling back to a savepoint would silently undo the caller's own statements, which
 * may have run in between.
 */
export async function writeAsCaller<T>(
  caller: CallerTransaction,
  scope: WriteScope,
  { now, prepare, onAppended }: CallerOptions,
  work: (transaction: PostgresTransaction) => Promise<T>,
): Promise<T> {
  if (typeof caller?.query !== 'function') throw usage('is not a client of the package pg: pass one on which BEGIN has run');
  const client = caller as ClientBase;
  return clients.runExclusive(caller, async () => {
    const session = new PostgresSession(client, "PostgreSQL, in the caller's transaction,");
    const id = await inspect(session, scope);
    const limitLocks = lockLimiter(caller, id);
    const transaction = new PostgresTransaction(session, { now, seesPending: true, limitLocks });
    try {
      await prepare(session);
      await session.query(takeLocks(limitLocks(locksFor(scope))));
      const result = await work(transaction);
      if (transaction.hasAppended) onAppended(id);
      return result;
    } catch (error) {
      // After the client's own time-out a statement may still run. This one is queued behind it, and before the caller's COMMIT.
      const failing = { text: FAIL_TRANSACTION, query_timeout: NO_TIMEOUT_MS };
      if (session.isLost) client.query(failing).catch(() => {});
      else if (transaction.hasAppended) await session.query(FAIL_TRANSACTION).catch(() => {});
      if (!LOST_RACE.includes(sqlStateOf(error))) throw error;
      const message = `another transaction came first in ${scope.stream}: roll the transaction back, and repeat it`;
      throw new LightconeError('LC_CONFLICT', message, { stream: scope.stream, sqlState: sqlStateOf(error), events: [] }, error);
    }
  });
}
