/** The steps that make a server of the losing side a replica of the winner, compare it, and reopen it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { INTACT } from '../journal.ts';
import { refusal } from '../situation.ts';
import { type Pending, Redo, ServerError, type Step, type StepContext } from '../step.ts';
import { commandText } from '../step-context.ts';
import { findReplicationPort } from './compatibility.ts';
import { hasStoredRole, storeRole } from './config-file.ts';
import { unfence } from './fence.ts';
import { persistRole, type RoleSource } from './roles.ts';
import { checkFollowers, checkSaved, type Point, pointOf } from './saved-point.ts';
import { restorePriority, type Sentinels } from './sentinels.ts';
import { type Fields, Server } from './server.ts';

/** A busy primary is rarely at the same offset as its replica. */
const COMPARISONS = 20;
/** Each full sync makes the winner fork. Some of them may be for other replicas. */
const MOST_FAILED_SYNCS = 5;
/** A replica of this port stays read-only, and reaches no server. */
const NO_PORT = '0';
const DETACH_ATTEMPTS = 100;
/** The most that `follows` reports as remaining. */
const WORK_PER_SYNC = 2 ** 50;

/** The journal's key for the winner's history at the end. A first replica may have given it a new id since the save. */
export const KEPT_HISTORY = 'kept history';

export interface Resync {
  readonly server: Server;
  /** Whether it holds its side's writes. Otherwise it is a follower. */
  readonly isHead: boolean;
  /** The other servers of its side, if it is the head. */
  readonly followers: readonly Server[];
  readonly hasCopy: boolean;
  readonly winner: Server;
  readonly sentinels: Sentinels | null;
  readonly roles: RoleSource;
}

async function follows(server: Server, winner: Server): Promise<true | Pending> {
  const [own, other] = [await server.info(), await winner.info()];
  if (own.role === 'master') return 'it is still a primary';
  if (own.master_link_status === 'up') return own.master_replid === other.master_replid || `it follows another history than ${winner.node}`;
  if (own.master_sync_in_progress !== '1' && own.loading !== '1' && other.rdb_bgsave_in_progress !== '1')
    return 'its link is down: see its log';
  // The total is not known in advance, so the work that is done counts downwards. Each phase starts below the previous phase.
  const phases = [other.current_save_keys_processed, own.master_sync_read_bytes, own.loading_loaded_bytes].map((done) => Number(done ?? 0));
  const phase = phases.findLastIndex((done) => done > 0);
  const text = phase < 1 ? `${winner.node} has sent no snapshot yet` : `it has ${phase === 1 ? 'copied' : 'loaded'} ${phases[phase]} bytes`;
  return { text, remaining: (phases.length - phase) * 2 ** 48 - (phases[phase] ?? 0) };
}

/** A replica that cannot load a snapshot asks for the next at once, so a failed resync detaches it. */
export async function awaitFullSync(context: StepContext, { server, winner }: Resync, before: Fields): Promise<void> {
  let syncs = 0;
  try {
    await context.until(`${server.node} follows ${winner.node}`, async () => {
      const { sync_full, connected_slaves } = await winner.info();
      const state = await follows(server, winner);
      syncs = Number(sync_full) - Number(before.sync_full);
      // A further attempt starts from its first byte, which must count as progress.
      const later = Math.max(0, MOST_FAILED_SYNCS + 1 - syncs) * WORK_PER_SYNC;
      if (state === true || syncs - Number(connected_slaves) < MOST_FAILED_SYNCS)
        return typeof state === 'object' ? { ...state, remaining: state.remaining + later } : state;
      throw refusal(
        `${server.node} does not follow ${winner.node} after ${syncs} full syncs: correct the cause in its log, and run the same command again`,
      );
    });
  } catch (error) {
    // After Ctrl-C, a first attempt may go on.
    if (syncs > 1 || !context.signal.aborted) await detach(context, server);
    throw error;
  }
}

async function detach(context: StepContext, server: Server): Promise<void> {
  const command = ['REPLICAOF', '127.0.0.1', NO_PORT];
  // A server refuses the command while it loads a snapshot.
  for (let attempt = 0; attempt < DETACH_ATTEMPTS; attempt++, await sleep(10)) {
    try {
      if ((await server.info()).role === 'master') return;
      await server.call(...command);
      return context.say(`${server.node} stays read-only, and asks for no more full syncs until the recovery is resumed.`);
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      if (error.reason !== 'LOADING') break;
    }
  }
  context.say(`${server.node} may keep asking for full syncs. To stop that: ${commandText(server.typed(command))}`);
}

/** Also true where the winner does not say: before Redis 7, or without the right to ACL DRYRUN. */
async function mayReplicate(winner: Server, user: string): Promise<boolean> {
  const reply = await winner
    .tryCall('ACL', 'DRYRUN', user, 'PSYNC', '?', '-1')
    .catch((error: unknown) => (error instanceof ServerError && error.reason === 'ERR' ? undefined : Promise.reject(error)));
  return reply === undefined || String(reply) === 'OK';
}

/** Whether the winner accepts this login for replication. */
async function admits(winner: Server, user: string, password: string): Promise<boolean> {
  const { user: _user, password: _password, ...anonymous } = winner.address;
  const stranger = new Server(anonymous, winner.timeoutMs);
  try {
    if (password !== '') await stranger.call('AUTH', ...(user === '' ? [] : [user]), password);
    // A user for replication need not have the right to PING.
    else await stranger.call('PING');
    return await mayReplicate(winner, password === '' || user === '' ? 'default' : user);
  } catch (error) {
    // A server that cannot write its snapshot refuses PING, but only after the login.
    if (error instanceof ServerError && error.reason === 'MISCONF') return true;
    if (error instanceof ServerError && /^(NOAUTH|NOPERM|WRONGPASS|ERR)$/.test(error.reason)) return false;
    throw error;
  } finally {
    stranger.close();
  }
}

/** A server that has always been the primary often has no password for replication, or an old one. Null: this user may not read that. */
export async function lacksPasswordFor(server: Server, winner: Server): Promise<boolean | null> {
  const [user = '', password] = [await server.setting('masteruser'), await server.setting('masterauth')];
  if (password === undefined) return (await admits(winner, '', '')) ? false : null;
  return !(await admits(winner, user, password));
}

async function resynchronise(context: StepContext, resync: Resync): Promise<void> {
  const { server, winner, isHead, followers, hasCopy, sentinels } = resync;
  // A follower may have the winner's history already, but only by way of its old primary.
  if (isHead && (await follows(server, winner)) === true) return;
  // Otherwise the files of both servers could name each other as the primary.
  if (!(await hasStoredRole(winner))) await persistRole(context, winner, resync.roles);
  const info = await server.info();
  const isUnderWay = info.role !== 'master' && context.recall(`resync of ${server.node}`) === true;
  if (isHead) await context.verifySaved();
  if (isHead && !isUnderWay) {
    await checkFollowers(followers, [server, winner]);
    await checkSaved(context, server, hasCopy).catch((error: unknown) => {
      // A resync would have given it another id, so the next save has all that the last one has.
      const { id } = context.recall<Point>(`save of ${server.node}`) as Point;
      if (error instanceof Redo && id === info.master_replid) context.remember(INTACT, server.node);
      throw error;
    });
  }
  context.remember(`resync of ${server.node}`, true);
  const before = await winner.info();
  if (context.hasHostCommand(server.node, 'replace') && info.master_port !== NO_PORT) await context.runHostCommand(server.node, 'replace');
  else {
    // Sentinel recognises a replica of its primary only by its own address for that.
    const { ip = winner.address.host, port = (await findReplicationPort(server, winner)) ?? String(winner.address.port) } =
      (await sentinels?.entryOf(winner)) ?? {};
    const isReplica = async (): Promise<true | string> => (await server.info()).master_port === port || 'it does not name the winner yet';
    await server.asAdministrator(context, [['REPLICAOF', ip, port]], isReplica);
  }
  // A restart during the sync must not bring back an open primary. A failure is reported when the server is reopened.
  if (resync.roles !== 'operator') await storeRole(server);
  await awaitFullSync(context, resync, before);
}

/** A full sync stores the winner's snapshot in the data folder, so the server first writes one of its own there. */
async function checkDataFolder(context: StepContext, { server, winner, isHead, hasCopy }: Resync): Promise<void> {
  const hasBegun = context.recall(`resync of ${server.node}`) === true || (await follows(server, winner)) === true;
  if (hasBegun || /^(swapdb|flush-before-load)$/.test((await server.setting('repl-diskless-load')) ?? '')) return;
  if (isHead) await checkSaved(context, server, hasCopy);
  let reply: unknown = null;
  await context.until(`${server.node} has written a snapshot`, async () => {
    // The command fails while another snapshot or a rewrite of the log is running.
    reply ??= (await server.tryCall('BGSAVE')) ?? 'denied';
    const { rdb_bgsave_in_progress: isRunning, current_save_keys_processed: keys = 0 } = await server.info();
    return isRunning !== '1' || { text: `it has written ${keys} keys`, remaining: WORK_PER_SYNC - Number(keys) };
  });
  if (reply === 'denied') return context.say(`The data folder of ${server.node} is not checked, because this user may not run BGSAVE.`);
  const [info, key] = [await server.info(), `save of ${server.node}`];
  if (info.rdb_last_bgsave_status !== 'ok')
    throw refusal(
      `${server.node} cannot write a snapshot, which the resync needs: correct the cause in its log, such as a full disk, and run the same command again`,
    );
  // A snapshot resets the counters that show whether the fenced server has changed.
  if (isHead) context.remember(key, { ...context.recall<Point>(key), changes: pointOf(info).changes });
}

/**
 * It is a step of its own, so that no wait lies between the verification of the copy and the discard. A journal of release
 * 0343bf1b lacks it, and so gets its copy here, while the steps can still be undone.
 */
export const prepareStep = (resyncs: readonly Resync[], winner: Server, sentinels: Sentinels | null): Step => ({
  id: 'prepare the resync',
  title: `Check that each losing side is copied, can write its files, and has a password for ${winner.node} if that wants one`,
  undo: 'unneeded',
  async run(context) {
    for (const { server, isHead, hasCopy } of resyncs)
      if (isHead && !hasCopy && !context.hasRecordedCopy(server.node))
        throw new Redo(`save ${server.node}`, `${server.node} has no verified copy yet`);
    for (const { server } of resyncs)
      if ((await lacksPasswordFor(server, winner)) === true)
        throw refusal(
          `${server.node} needs a masteruser and masterauth that ${winner.node} accepts: set them, and run the same command again`,
        );
    for (const resync of resyncs) await checkDataFolder(context, resync);
    for (const sentinel of sentinels?.all ?? []) await sentinel.tryCall('SENTINEL', 'FLUSHCONFIG');
    await sentinels?.awaitFlags(context, winner, 'reachable', /^(?!.*(s_down|disconnected))/);
  },
});

export const resyncStep = (resync: Resync): Step => ({
  id: `resync ${resync.server.node}`,
  title: `Make ${resync.server.node} a replica of ${resync.winner.node}, which replaces its data`,
  undo: 'irreversible',
  discards: true,
  run: (context) => resynchronise(context, resync),
});

const keyCounts = (info: Fields): string =>
  Object.entries(info)
    .flatMap(([name, value]) => (/^db\d+$/.test(name) ? [`${name} ${value.split(',')[0]}`] : []))
    .join(', ');

/** A restart before the role was stored, or a person, may have taken the resync back. */
async function checkFollows(server: Server, winner: Server): Promise<void> {
  if ((await follows(server, winner)) !== true) throw new Redo(`resync ${server.node}`, `${server.node} no longer follows ${winner.node}`);
}

async function compare(context: StepContext, { server, winner }: Resync): Promise<void> {
  await checkFollows(server, winner);
  const target = Number((await winner.info()).master_repl_offset);
  await context.until(`${server.node} has caught up`, async () => {
    const state = await follows(server, winner);
    const left = target - Number((await server.info()).slave_repl_offset);
    return state === true
      ? left <= 0 || { text: `${left} bytes are left`, remaining: left }
      : 'it no longer follows the winner: see its log';
  });
  for (let attempt = 0; attempt < COMPARISONS; attempt++, await sleep(10)) {
    const [other, own] = [await winner.info(), await server.info()];
    if (own.slave_repl_offset !== other.master_repl_offset) continue;
    if (keyCounts(own) === keyCounts(other))
      return context.say(`At one offset, both have the same number of keys (${keyCounts(own) || 'none'}).`);
    throw refusal(
      `at one offset, ${server.node} has ${keyCounts(own)}, but ${winner.node} has ${keyCounts(other)}: restart the replica empty`,
    );
  }
  context.say(`${server.node} has the history of ${winner.node}. That writes too fast to compare the numbers of keys.`);
}

export const compareStep = (resync: Resync): Step => ({
  id: `compare ${resync.server.node}`,
  title: `Wait until ${resync.server.node} has caught up, and compare its history and number of keys`,
  undo: 'unneeded',
  run: (context) => compare(context, resync),
});

export const reopenStep = ({ server, winner, isHead, roles }: Resync): Step => ({
  id: `reopen ${server.node}`,
  title: `Remove the fence of ${server.node}, ${roles === 'operator' ? 'print how to store' : 'store'} its role, and make its clients connect again`,
  undo: 'unneeded',
  async run(context) {
    await checkFollows(server, winner);
    await unfence(server, context);
    await restorePriority(context, server);
    await persistRole(context, server, roles);
    if (isHead && (await server.tryCall('CLIENT', 'KILL', 'TYPE', 'normal', 'SKIPME', 'yes')) === undefined)
      context.say(`This user may not disconnect the clients of ${server.node}: their writes fail there until they connect again.`);
  },
});

/** Checks the role that each server has, and the role that a restart would give it. A winner that was promoted by hand has `replicaof`. */
export const settleStep = (winner: Server, followers: readonly Server[], losing: readonly Server[], roles: RoleSource): Step => ({
  id: `store role ${winner.node}`,
  title: `Check that ${winner.node} stays the only primary after a restart, and ${roles === 'operator' ? 'print how to store' : 'store'} each role that may be lost`,
  undo: 'unneeded',
  async run(context) {
    for (const server of losing) await checkFollows(server, winner);
    for (const server of [...followers, winner]) await restorePriority(context, server);
    for (const server of [winner, ...followers, ...losing]) if (!(await hasStoredRole(server))) await persistRole(context, server, roles);
    context.remember(KEPT_HISTORY, pointOf(await winner.info()));
  },
});
