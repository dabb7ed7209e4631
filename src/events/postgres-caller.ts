/** Writes inside a transaction that the application has opened on its own `pg` client. */
import type { ClientBase } from 'pg';
import { LightconeError } from '../core/index.ts';
import type { WriteScope } from './capabilities.ts';
import type { CallerTransaction } from './event.ts';
import { KeyedMutex } from './mutex.ts';
import { type Locks, locksFor, MAX_LOCKS, takeLocks, wholeStore } from './postgres-locks.ts';
import { PostgresSession, sqlStateOf } from './postgres-session.ts';
import { PostgresTransaction } from './postgres-statements.ts';

const SAVEPOINT = 'SAVEPOINT lightcone';
const NO_TRANSACTION = '25P01';
/** A serialization failure, a deadlock, or a version of a stream that somebody else has taken. */
export const LOST_RACE = ['40001', '40P01', '23505'];

/** Savepoints nest, so the calls on one client take turns. */
const clients = new KeyedMutex<CallerTransaction>();
/** For each client, when its transaction began and the locks that it holds. */
const held = new WeakMap<CallerTransaction, { readonly began: string; readonly keys: Set<number> }>();

function lockLimiter(caller: CallerTransaction, began: string): (locks: Locks) => Locks {
  const known = held.get(caller);
  const { keys } = known?.began === began ? known : { keys: new Set<number>() };
  held.set(caller, { began, keys });
  return (locks) => {
    if (keys.size <= MAX_LOCKS) for (const key of locks.keys) keys.add(key);
    return keys.size > MAX_LOCKS ? wholeStore : locks;
  };
}

const usage = (problem: string): LightconeError => new LightconeError('LC_USAGE', `the option \`transaction\` ${problem}`);

async function begin(session: PostgresSession, { alone, reads }: WriteScope): Promise<string> {
  const [[isolation, began] = []] = await session
    .query(`${SAVEPOINT}; SELECT current_setting('transaction_isolation'), extract(epoch FROM now())`)
    .catch((error: unknown) => {
      throw sqlStateOf(error) === NO_TRANSACTION ? usage('has no open transaction: pass a client, not a pool, and run BEGIN on it') : error;
    });
  if (isolation === 'read committed' || (!alone && reads === undefined)) return String(began);
  await session.query(`RELEASE ${SAVEPOINT}`);
  throw usage(`is at ${isolation?.toUpperCase()}, where a condition or an inline projection would miss events: use READ COMMITTED`);
}

/**
 * A failure rolls back to a savepoint, so the caller's transaction stays usable.
 * @param prepare makes sure that the store exists
 */
export async function writeAsCaller<T>(
  caller: CallerTransaction,
  scope: WriteScope,
  { now, prepare }: { readonly now: () => number; readonly prepare: (session: PostgresSession) => Promise<void> },
  work: (transaction: PostgresTransaction) => Promise<T>,
): Promise<T> {
  if (typeof caller?.query !== 'function') throw usage('is not a client of the package pg: pass one on which BEGIN has run');
  return clients.runExclusive(caller, async () => {
    const session = new PostgresSession(caller as ClientBase, "PostgreSQL, in the caller's transaction,");
    const limitLocks = lockLimiter(caller, await begin(session, scope));
    try {
      await prepare(session);
      await session.query(takeLocks(limitLocks(locksFor(scope))));
      const result = await work(new PostgresTransaction(session, { now, seesPending: true, limitLocks }));
      await session.query(`RELEASE ${SAVEPOINT}`);
      return result;
    } catch (error) {
      await session.query(`ROLLBACK TO ${SAVEPOINT}; RELEASE ${SAVEPOINT}`).catch(() => {});
      if (!LOST_RACE.includes(sqlStateOf(error))) throw error;
      const message = `another transaction came first in ${scope.stream}: roll the transaction back, and repeat it`;
      throw new LightconeError('LC_CONFLICT', message, { stream: scope.stream, sqlState: sqlStateOf(error), events: [] }, error);
    }
  });
}
