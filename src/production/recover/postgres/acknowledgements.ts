/**
 * Finds the loser's commits that may never have been acknowledged. Their clients may have repeated them at the winner.
 * The WAL does not record an acknowledgement, and a waiting session may have ended long ago. So under synchronous replication a
 * commit counts as acknowledged only if enough standbys have it, and were already connected when it was made.
 */
import { FENCE_STANDBY, standbysNeeded } from '../../watch/index.ts';
import type { StepContext } from '../step.ts';
import { synchronousKey } from './prevention.ts';
import { UNACKNOWLEDGED } from './reapply/skip-causes.ts';
import { IS_FENCED, IS_SUPERUSER, type Server } from './server.ts';
import type { Transactions } from './wal/transactions.ts';

/** The loser's replication just before the fence. Times are by the loser's clock. */
export interface ReplicationState {
  /** How many standbys a commit waits for. */
  readonly needed: number;
  /** `rank` is the place in the list of names, or 0 in a quorum. */
  readonly standbys: readonly { readonly position: number; readonly connectedMs: number; readonly rank?: number }[];
  /** Whether `*` gives several standbys one rank. */
  readonly hasWildcard?: boolean;
  /** `wal_sender_timeout`: how long commits wait for a standby that is cut off. 0 means forever. */
  readonly timeoutMs?: number;
  /** When the configuration was last loaded, if it names no synchronous standby. */
  readonly asynchronousSinceMs: number | null;
  /** ALTER SYSTEM has emptied `synchronous_standby_names`, which releases the commits that wait. */
  readonly wasCleared: boolean;
}

/** The commits that a fence interrupted. */
interface Interruptions {
  readonly xids: readonly number[];
  /** From when a fence was in force until the last session had ended. */
  readonly periods: readonly { readonly fromMs: number; readonly untilMs: number | null }[];
}

export const UNCONFIRMED = `${UNACKNOWLEDGED}, because no synchronous standby is known to have confirmed it in time`;
const INTERRUPTED = `${UNACKNOWLEDGED}, because it was under way when the loser was fenced`;
const CRASHED = `${UNACKNOWLEDGED}, because it was among the last before the loser crashed`;
/** The time that a healthy server may take from a commit record to its answer. */
const ANSWER_MS = 1000;

const milliseconds = (time: string): string => `floor(extract(epoch FROM ${time}) * 1000)`;

/** This session overrides `synchronous_commit`, so `reset_val` has the default. */
const STATE = `SELECT setting AS names, ${milliseconds('pg_conf_load_time()')} AS "loadedMs",
    setting = '' AND coalesce(sourcefile LIKE '%postgresql.auto.conf', false) AS "wasCleared",
    (SELECT reset_val NOT IN ('off', 'local') FROM pg_settings WHERE name = 'synchronous_commit')
      OR EXISTS (SELECT FROM pg_db_role_setting, unnest(setconfig) entry WHERE starts_with(entry, 'synchronous_commit='))
      OR EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep') AS "commitsWait",
    ARRAY(SELECT json_build_object('position', flush_lsn - '0/0', 'connectedMs', ${milliseconds('backend_start')},
        'rank', CASE WHEN sync_state = 'quorum' THEN 0 ELSE sync_priority END)
      FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum') AND flush_lsn IS NOT NULL) AS standbys,
    (SELECT setting::int FROM pg_settings WHERE name = 'wal_sender_timeout') AS "timeoutMs"
  FROM pg_settings WHERE name = 'synchronous_standby_names'`;

/** The recovery after a crash resets the statistics, and a clean restart keeps them. */
const LAST_CRASH = `SELECT ${milliseconds('stats_reset')} FROM pg_stat_archiver`;

interface StateRow extends Pick<ReplicationState, 'standbys' | 'wasCleared'> {
  readonly names: string;
  readonly loadedMs: number;
  readonly timeoutMs: number;
  readonly commitsWait: boolean;
}

const stateKey = (node: string): string => `replication before the fence of ${node}`;
const interruptionsKey = (node: string): string => `interrupted commits of ${node}`;
const interruptionsOf = (context: StepContext, node: string): Interruptions =>
  context.recall<Interruptions>(interruptionsKey(node)) ?? { xids: [], periods: [] };

async function readState(server: Server): Promise<ReplicationState> {
  const [row] = await server.use((session) => session.objects<StateRow>(STATE));
  const { names, loadedMs, commitsWait, standbys, wasCleared, timeoutMs } = row as StateRow;
  return {
    needed: commitsWait && names !== FENCE_STANDBY ? standbysNeeded(names) : 0,
    standbys,
    hasWildcard: names.includes('*'),
    timeoutMs,
    asynchronousSinceMs: commitsWait && names === '' ? loadedMs : null,
    wasCleared,
  };
}

/** Must run before the fence replaces `synchronous_standby_names`. */
export async function recordReplication(context: StepContext, server: Server): Promise<void> {
  if (!(await server.holds(IS_FENCED))) context.remember(stateKey(server.node), await readState(server));
}

/** Must run when the fence is in force, before its sessions are ended. An operator's script may have ended them already. */
export async function recordInterruptions(context: StepContext, server: Server): Promise<void> {
  const { xids, periods } = interruptionsOf(context, server.node);
  if (periods.at(-1)?.untilMs === null) return;
  const query = `SELECT ${milliseconds(`CASE WHEN ${IS_SUPERUSER} THEN now() ELSE pg_conf_load_time() END`)} AS "fromMs",
    ARRAY(SELECT backend_xid::text::bigint FROM pg_stat_activity WHERE backend_xid IS NOT NULL) AS open`;
  for (const { fromMs, open } of await server.use((session) => session.objects<{ fromMs: number; open: number[] }>(query)))
    context.remember(interruptionsKey(server.node), { xids: [...xids, ...open], periods: [...periods, { fromMs, untilMs: null }] });
}

export async function recordSessionsEnded(context: StepContext, server: Server): Promise<void> {
  const { xids, periods } = interruptionsOf(context, server.node);
  const nowMs = Number(await server.use((session) => session.value(`SELECT ${milliseconds('now()')}`)));
  context.remember(interruptionsKey(server.node), {
    xids,
    periods: periods.map(({ fromMs, untilMs }) => ({ fromMs, untilMs: untilMs ?? nowMs })),
  });
}

/** What the loser's commits show as a whole. */
interface CommitEvidence {
  readonly firstMs: number;
  readonly lastBeforeCrashMs: number;
  /** The winner is synchronous, or the WAL shows a commit that waited. */
  readonly wasSynchronous: boolean;
}

function evidenceOf(transactions: Transactions, crashMs: number, isWinnerSynchronous: boolean): CommitEvidence {
  let lastBeforeCrashMs = 0;
  for (let number = 0; number < transactions.count; number++)
    if (transactions.timeMsOf(number) < crashMs) lastBeforeCrashMs = Math.max(lastBeforeCrashMs, transactions.timeMsOf(number));
  // A busy server always has commits that wait for the disk, but the next commit then follows at once.
  const hasWaited = transactions.lingering.some(
    ({ number, next }) => (transactions.timeMsOf(next) || Number.POSITIVE_INFINITY) - transactions.timeMsOf(number) > ANSWER_MS,
  );
  return { firstMs: transactions.timeMsOf(0), lastBeforeCrashMs, wasSynchronous: isWinnerSynchronous || hasWaited };
}

/** A standby that was cut off at the fork keeps its rank until it times out. Until then, the standbys behind it release no commit. */
export function isConfirmed(state: ReplicationState, evidence: CommitEvidence, position: number, timeMs: number): boolean {
  const { needed, standbys, asynchronousSinceMs, wasCleared, hasWildcard = false, timeoutMs = 0 } = state;
  if (asynchronousSinceMs !== null && (wasCleared || evidence.wasSynchronous)) return timeMs >= asynchronousSinceMs;
  const haveOthersTimedOut = timeoutMs > 0 && timeMs > evidence.firstMs + 2 * timeoutMs;
  const awaited = standbys.filter(({ rank = 0 }) => rank === 0 || (rank <= needed && !hasWildcard) || haveOthersTimedOut);
  return awaited.filter((standby) => standby.position > position && standby.connectedMs <= timeMs).length >= needed;
}

/** Returns a function that says why a commit may not have been acknowledged, or gives null. */
export async function findUnacknowledged(
  context: StepContext,
  loser: Server,
  winner: Server,
): Promise<(transactions: Transactions, transaction: number) => string | null> {
  // No state is recorded for a standby, or by the fence of an earlier release.
  const current = await readState(loser);
  const state = context.recall<ReplicationState>(stateKey(loser.node)) ?? {
    ...current,
    needed: context.recall<number>(synchronousKey(loser.node)) ?? current.needed,
  };
  const isWinnerSynchronous = (await readState(winner)).needed > 0;
  const { xids, periods } = interruptionsOf(context, loser.node);
  const open = new Set<number | null>(xids);
  const crashMs = Number(await loser.use((session) => session.value(LAST_CRASH)));
  let evidence: CommitEvidence | undefined;
  return (transactions, transaction) => {
    evidence ??= evidenceOf(transactions, crashMs, isWinnerSynchronous);
    const timeMs = transactions.timeMsOf(transaction);
    if (!isConfirmed(state, evidence, transactions.positionOf(transaction), timeMs)) return UNCONFIRMED;
    if (timeMs > 0 && timeMs < crashMs && evidence.lastBeforeCrashMs - timeMs <= ANSWER_MS) return CRASHED;
    const isDuringFence = periods.some(({ fromMs, untilMs }) => fromMs <= timeMs && timeMs <= (untilMs ?? timeMs));
    return isDuringFence || open.has(transactions.xidOf(transaction)) ? INTERRUPTED : null;
  };
}
