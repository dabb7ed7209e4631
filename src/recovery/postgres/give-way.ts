/**
 * Keeps a recovery from blocking the winner's clients. Reading a table blocks a schema change, and everything that queues behind that.
 * Writing a row blocks its other writers. So a second session looks for waiters, and cancels the work as soon as there is one.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Server } from './server.ts';
import { isRefusal, type Session } from './session.ts';

const POLL_MS = 20;

/**
 * A condition: some session waits for a lock of this process. `pg_blocking_pids` is expensive, so it is asked only about waiters.
 * CREATE INDEX CONCURRENTLY waits for the end of every older transaction by design, and holds nobody up meanwhile.
 */
export const hasWaiters = (pid: string): string => `EXISTS (SELECT FROM pg_catalog.pg_locks waiting
  WHERE CASE WHEN NOT granted AND locktype <> 'virtualxid' THEN ${pid} = ANY(pg_catalog.pg_blocking_pids(waiting.pid)) END)`;

const CANCEL_IF_BLOCKING = `SELECT CASE WHEN ${hasWaiters('$1')} THEN pg_cancel_backend($1) ELSE false END`;

/** A client of the winner needed a lock that the work held. */
export class GaveWay extends Error {}

/**
 * Runs `work`, which uses `session`. Throws GaveWay if it was cancelled. Its transaction or savepoint has then failed, which has
 * released its locks, and the caller must roll it back.
 */
export async function givingWay<T>(winner: Server, session: Session, work: () => Promise<T>): Promise<T> {
  const pid = await session.value('SELECT pg_catalog.pg_backend_pid()');
  const control = await winner.use(async (own) => own);
  const over = new AbortController();
  let hasCancelled = false;
  let failing: Promise<unknown> | null = null;
  const watch = async (): Promise<void> => {
    while (await sleep(POLL_MS, true, { signal: over.signal }).catch(() => false)) {
      if ((await control.value(CANCEL_IF_BLOCKING, [pid])) !== 't') continue;
      hasCancelled = true;
      // A session that is between two statements ignores a cancel request. An error releases its locks too.
      failing ??= session.rows('SELECT 1 / 0').catch(() => undefined);
    }
    await failing;
  };
  const [worked, watched] = await Promise.allSettled([work().finally(() => over.abort()), watch()]);
  if (watched.status === 'rejected') throw watched.reason;
  if (hasCancelled && (worked.status === 'fulfilled' || isRefusal(worked.reason)))
    throw new GaveWay('a client of the winner needed a lock');
  if (worked.status === 'rejected') throw worked.reason;
  return worked.value;
}
