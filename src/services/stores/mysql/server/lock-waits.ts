/**
 * Counts the statements that wait for a lock. `information_schema.innodb_trx` is up to 100 ms old, and the status variables count other
 * people's sessions too. The process list and InnoDB's status text are both fresh, and need no temporary table.
 */
import type { Query } from './backend.ts';

/** The states in SHOW PROCESSLIST of a session that waits for a metadata lock, a table lock or GET_LOCK. */
const WAITING_STATE = /^(Waiting for .*\b(lock|flush)|User lock)$/;
/** A transaction whose statement waits for a row lock or an auto-increment lock. The report of the last deadlock has no such heading. */
const WAITING_TRANSACTION = /^---TRANSACTION .*\n(?:mysql tables in use .*\n)?LOCK WAIT .*\n(?:MySQL|MariaDB) thread id (\d+),/gm;

/** `otherState` matches additional session states that count as waiting. */
export async function countLockWaits(query: Query, user: string, otherState?: RegExp): Promise<number> {
  const all = await query('SHOW PROCESSLIST');
  const running = all.filter(({ User, Command, State }) => (User === user && Command !== 'Sleep') || State === 'User lock');
  if (running.length === 0) return 0;
  const [{ Status: status = '' } = {}] = await query('SHOW ENGINE INNODB STATUS');
  const waitingIds = [...String(status).matchAll(WAITING_TRANSACTION)].map(([, id]) => id);
  // Within a trigger, MariaDB's process list shows the trigger's definer. InnoDB still names the user.
  const isOwn = (id: unknown): boolean => new RegExp(`thread id ${id},.* ${user} User lock`).test(String(status));
  const own = running.filter(({ Id, User }) => User === user || isOwn(Id));
  const isWaiting = (state: string): boolean => WAITING_STATE.test(state) || otherState?.test(state) === true;
  return own.filter(({ Id, State }) => isWaiting(String(State)) || waitingIds.includes(String(Id))).length;
}
