/** The steps that make a server of the losing side a replica of the winner, compare it, and reopen it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { INTACT } from '../journal.ts';
import { refusal } from '../situation.ts';
import { Redo, ServerError, type Step, type StepContext } from '../step.ts';
import { unfence } from './fence.ts';
import { checkFollowers, checkSaved, type Point, pointOf } from './saved-point.ts';
import { restorePriority, type Sentinels } from './sentinels.ts';
import { type Fields, Server } from './server.ts';

/** A busy primary is rarely at the same offset as its replica. */
const COMPARISONS = 20;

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
}

async function follows(server: Server, winner: Server): Promise<true | string> {
  const [own, other] = [await server.info(), await winner.info()];
  if (own.role === 'master') return 'it is still a primary';
  if (own.master_link_status === 'up') return own.master_replid === other.master_replid || `it follows another history than ${winner.node}`;
  const copied = own.master_sync_read_bytes ?? own.loading_loaded_bytes;
  return copied === undefined ? 'its link is down: see its log' : `it has copied ${copied} bytes`;
}

/** Whether the winner accepts this login. */
async function admits(winner: Server, user: string, password: string): Promise<boolean> {
  const { user: _user, password: _password, ...anonymous } = winner.address;
  const stranger = new Server(anonymous, winner.timeoutMs);
  try {
    if (password !== '') await stranger.call('AUTH', ...(user === '' ? [] : [user]), password);
    // A user for replication need not have the right to PING.
    else await stranger.call('PING');
    return true;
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

async function askForPassword(context: StepContext, { server, winner }: Resync): Promise<void> {
  const lacksPassword = await lacksPasswordFor(server, winner);
  if (lacksPassword === null) context.say(`This user cannot see whether ${server.node} has the password of ${winner.node} in masterauth.`);
  if (lacksPassword === true)
    await context.askOperator(
      `${server.node} needs a masteruser and masterauth that ${winner.node} accepts, or empty ones if it asks for none`,
      [server.typed(['CONFIG', 'SET', 'masterauth', 'PASSWORD'])],
      async () => (await lacksPasswordFor(server, winner)) === false || `${winner.node} does not accept its login`,
    );
}

async function resynchronise(context: StepContext, resync: Resync): Promise<void> {
  const { server, winner, isHead, followers, hasCopy, sentinels } = resync;
  const check = (): Promise<true | string> => follows(server, winner);
  // A follower may have the winner's history already, but only by way of its old primary.
  if (isHead && (await check()) === true) return;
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
  if (context.hasHostCommand(server.node, 'replace')) await context.runHostCommand(server.node, 'replace');
  else {
    // Sentinel recognises a replica of its primary only by its own address for that.
    const { ip = winner.address.host, port = String(winner.address.port) } = (await sentinels?.entryOf(winner)) ?? {};
    const isReplica = async (): Promise<true | string> => (await server.info()).master_port === port || 'it does not name the winner yet';
    await server.asAdministrator(context, [['REPLICAOF', ip, port]], isReplica);
  }
  await context.until(`${server.node} follows ${winner.node}`, check);
}

/**
 * It is a step of its own, so that no wait for a person lies between the verification of the copy and the discard. A journal of release
 * 0343bf1b lacks it, and so gets its copy here, while the steps can still be undone.
 */
export const prepareStep = (resyncs: readonly Resync[], winner: Server): Step => ({
  id: 'prepare the resync',
  title: `Check that each losing side is copied, and has a password for ${winner.node} if that wants one`,
  undo: 'unneeded',
  async run(context) {
    for (const { server, isHead, hasCopy } of resyncs)
      if (isHead && !hasCopy && !context.hasRecordedCopy(server.node))
        throw new Redo(`save ${server.node}`, `${server.node} has no verified copy yet`);
    for (const resync of resyncs) await askForPassword(context, resync);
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

async function compare(context: StepContext, { server, winner }: Resync): Promise<void> {
  const target = Number((await winner.info()).master_repl_offset);
  await context.until(`${server.node} has caught up`, async () => {
    const state = await follows(server, winner);
    const left = target - Number((await server.info()).slave_repl_offset);
    return state === true ? left <= 0 || `${left} bytes are left` : state;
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

/** A server must not come back from a restart in its old role. */
async function persistRole(context: StepContext, server: Server): Promise<void> {
  await server.call('CONFIG', 'REWRITE').catch((error: unknown) => {
    if (!(error instanceof ServerError) || !/^(ERR|NOPERM|UNKNOWN_COMMAND)$/.test(error.reason)) throw error;
    context.say(
      `${server.node} cannot rewrite its configuration: give it its new role there yourself, or a restart brings back the old one.`,
    );
  });
}

export const reopenStep = ({ server, isHead }: Resync): Step => ({
  id: `reopen ${server.node}`,
  title: `Remove the fence of ${server.node}, store its role, and make its clients connect again`,
  undo: 'unneeded',
  async run(context) {
    await unfence(server, context);
    await restorePriority(context, server);
    await persistRole(context, server);
    if (isHead && (await server.tryCall('CLIENT', 'KILL', 'TYPE', 'normal', 'SKIPME', 'yes')) === undefined)
      context.say(`This user may not disconnect the clients of ${server.node}: their writes fail there until they connect again.`);
  },
});

/** A winner that was promoted by hand still has `replicaof` in its file. */
export const settleStep = (winner: Server, followers: readonly Server[]): Step => ({
  id: `store role ${winner.node}`,
  title: `Store in the configuration of ${winner.node} that it is the primary`,
  undo: 'unneeded',
  async run(context) {
    for (const server of followers) await restorePriority(context, server);
    await persistRole(context, winner);
    context.remember(KEPT_HISTORY, pointOf(await winner.info()));
  },
});
