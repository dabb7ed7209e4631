/** The proof that a losing side holds nothing that was not saved: its head has taken no write, and its followers are not ahead. */
import { refusal } from '../situation.ts';
import { Redo, type StepContext } from '../step.ts';
import { NotCommands, nameOf, transactionsIn } from './commands.ts';
import { refusesWrites } from './fence.ts';
import { backlog, NotInBacklog } from './replication-link.ts';
import { databasesIn, type Fields, isDenied, type Server } from './server.ts';

/** A fenced server still expires and evicts keys. */
const EXPIRY = /^(DEL|UNLINK|HDEL)$/;

/** A point in a server's history. `id` is null if its stream cannot be read from there. */
export interface Point {
  readonly run: string;
  readonly id: string | null;
  readonly offset: number;
  /** Changes with each write, and also with each snapshot. Release 0343bf1b did not record it. */
  readonly changes?: string;
}

export interface SavedPoint extends Point {
  readonly isCopied?: boolean;
}

export const isUnreadable = (error: unknown): boolean => error instanceof NotInBacklog || error instanceof NotCommands || isDenied(error);
export const offsetOf = (info: Fields): number => Number(info.master_repl_offset);

/** Without a backlog, writes do not move the offset. */
export const pointOf = (info: Fields): Point => ({
  run: info.run_id ?? '',
  id: info.repl_backlog_active === '1' ? (info.master_replid ?? null) : null,
  offset: offsetOf(info),
  changes: `${info.rdb_last_save_time} ${info.rdb_changes_since_last_save}`,
});

export async function checkFenced(server: Server): Promise<void> {
  if ((await server.info()).role === 'master' && (await refusesWrites(server)) !== true)
    throw new Redo(`fence ${server.node}`, `${server.node} is no longer fenced`);
}

async function isUnchanged(server: Server, { run, id, offset, changes }: Point): Promise<boolean> {
  const info = await server.info();
  if (info.run_id !== run) return false;
  const hasEqualCounters = changes === pointOf(info).changes;
  if (id === null || id !== pointOf(info).id) return hasEqualCounters;
  try {
    for await (const transaction of transactionsIn(backlog(server, id, offset, offsetOf(info)), null))
      if (transaction.some(({ command }) => !EXPIRY.test(nameOf(command)))) return false;
    return true;
  } catch (error) {
    if (isUnreadable(error)) return hasEqualCounters;
    throw error;
  }
}

/** Throws Redo if the server has taken a write since this point, or could. */
export async function checkUnchanged(server: Server, point: Point): Promise<void> {
  await checkFenced(server);
  if (!(await isUnchanged(server, point))) throw new Redo(`save ${server.node}`, `${server.node} may have taken writes since it was saved`);
}

/** Throws Redo unless the loser is as it was saved, and was copied then. */
export async function checkSaved(context: StepContext, server: Server, hasCopy: boolean): Promise<void> {
  const point = context.recall<SavedPoint>(`save of ${server.node}`) as SavedPoint;
  if (!hasCopy && !(point.isCopied === true && context.hasRecordedCopy(server.node)))
    throw new Redo(`save ${server.node}`, `${server.node} has no verified copy yet`);
  await checkUnchanged(server, point);
}

/** Whether the history of a primary passes through an offset of the history `id`. */
export const passesThrough = (info: Fields, id: string | null | undefined, offset: number): boolean =>
  (id === info.master_replid && offset <= offsetOf(info)) || (id === info.master_replid2 && offset < Number(info.second_repl_offset));

/** Why a follower may hold writes that none of the primaries has, or null. The primaries are read last, because they move on. */
export async function surplusOf(follower: Server, primaries: readonly Server[]): Promise<string | null> {
  const own = await follower.info();
  if (own.slave_read_only === '0')
    return `the replica ${follower.node} accepts writes that no other server has: copy it with redis-cli --rdb, then set replica-read-only yes`;
  if (databasesIn(own).length === 0) return null;
  for (const primary of primaries) if (passesThrough(await primary.info(), own.master_replid, offsetOf(own))) return null;
  return `the replica ${follower.node} may hold writes that its primary lacks: run REPLICAOF NO ONE there, so that it is saved as a side of its own, and plan again`;
}

/** The followers lose their data together with their head, so they are checked before it. */
export async function checkFollowers(followers: readonly Server[], primaries: readonly Server[]): Promise<void> {
  for (const follower of followers) {
    const surplus = await surplusOf(follower, primaries);
    if (surplus !== null) throw refusal(`nothing more is discarded, because ${surplus}`);
  }
}
