/** The step that turns a stopped server of the losing side into a standby of the winner: `pg_rewind` or a new copy, and a start. */

import { isAnswering, type ReplicationGraph } from '../../watch/index.ts';
import type { HostCommands } from '../host-commands.ts';
import { isFailedCommand } from '../host-process.ts';
import { INTACT } from '../journal.ts';
import { following, hasStopped, onHost } from '../on-host.ts';
import { refusal, type Side } from '../situation.ts';
import { type Pending, Redo, type Step, type StepContext } from '../step.ts';
import { commandText } from '../step-context.ts';
import { closedRoles, withRules } from './access-rules.ts';
import { CHECK_STEP, hasStartedDiscard, mayDiscard, resyncKey } from './before-discard.ts';
import { keptConfiguration, passwordAdvice } from './configuration/keep.ts';
import { restoreBeforeStart } from './configuration/restore.ts';
import { provideSlot } from './configuration/role.ts';
import { fenceStep } from './fence.ts';
import { type Installation, installationKey, stopCommand } from './installation.ts';
import type { Patroni } from './patroni.ts';
import { resyncCommand, startIfRestored } from './resync-commands.ts';
import { cameBackKey, hasComeBack, saveResultOf } from './save.ts';
import { IS_FENCED, IS_SUPERUSER, type Server } from './server.ts';
import { APPLICATION } from './session.ts';
import { lacksWalKey, unwritableKey } from './stop.ts';
import { clearRecoveryTarget } from './winner-settings.ts';

export interface Resync {
  /** The loser, or one of its followers. */
  readonly server: Server;
  readonly side: Side;
  readonly winner: Server;
  readonly winnerSide: Side;
  /** A person states that a full copy exists. */
  readonly hasCopy: boolean;
  readonly hosts: HostCommands;
  readonly patroni: Patroni | null;
  look(): Promise<ReplicationGraph>;
}

/** Why `pg_rewind` would fail, or would succeed and leave the loser's rows in place. Null: it will do. */
function againstRewind(context: StepContext, resync: Resync): string | null {
  const { side, winnerSide, server } = resync;
  if (side.epoch === winnerSide.epoch) return 'both sides have the same timeline number, so pg_rewind would change nothing';
  if (hasComeBack(context, server.node)) return 'it has been a primary again since';
  if (!saveResultOf(context, side.node).hasWal) return 'the WAL since the fork is not known to be complete';
  if (context.recall(lacksWalKey(server.node)) === true) return 'its pg_wal does not reach back to the fork';
  const unwritable = context.recall<readonly string[]>(unwritableKey(server.node)) ?? [];
  // The user's own command may put such files aside.
  if (unwritable.length > 0 && !context.hasHostCommand(server.node, 'rewind')) return `pg_rewind cannot overwrite ${unwritable.join(', ')}`;
  return context.recall<Installation>(installationKey(resync.server.node))?.canRewind === true
    ? null
    : 'pg_rewind needs wal_log_hints or data checksums';
}

/** Whether it follows the winner. A server that came back as an open primary is a new split brain, which is fenced and saved anew. */
async function follows(context: StepContext, { server, side, winner, look }: Resync): Promise<true | Pending> {
  const graph = await look();
  const isPrimary = graph.servers.filter(isAnswering).some(({ node, role }) => node === server.node && role === 'primary');
  if (isPrimary && server.node === side.node && side.leads && !(await server.holds(IS_FENCED))) {
    context.remember(cameBackKey(server.node), true);
    throw new Redo(`fence ${server.node}`, `${server.node} has come back as a primary, because standby.signal is missing`);
  }
  if (isPrimary && !(server.node === side.node && side.leads)) {
    context.remember(cameBackKey(server.node), true);
    await fenceStep(server).run(context);
    throw refusal(`${server.node} has come up as a primary, and is fenced: use --replan to save and resync it as a side of its own`);
  }
  const text = following(graph, server.node, winner.node);
  const [own, target] = [server, winner].map(
    ({ node }) => graph.servers.filter(isAnswering).find((one) => one.node === node)?.view.position,
  );
  return text === true || isPrimary || own === undefined || target === undefined ? text : { text, remaining: target - own };
}

/** Returns whether the configured command has succeeded. The writes are saved, so a new copy may follow a rewind that failed. */
async function rewound(context: StepContext, node: string): Promise<boolean> {
  try {
    await context.runHostCommand(node, 'rewind');
    return true;
  } catch (error) {
    if (!isFailedCommand(error) || !context.hasHostCommand(node, 'replace')) throw error;
    context.say('The command `rewind` failed, so the server is copied anew.');
    context.remember(`rewind failed at ${node}`, true);
    return false;
  }
}

const replacedKey = (node: string): string => `files replaced at ${node}`;

/** Throws Redo if the server runs with its old data. */
async function checkNotRunning(context: StepContext, { server, look }: Resync, wasTold: boolean): Promise<void> {
  const { node } = server;
  const isPrimary = (await look()).servers.filter(isAnswering).some((one) => one.node === node && one.role === 'primary');
  // Once its files are being replaced, a running standby is the one that was started afterwards.
  if (isPrimary ? !(await server.holds(IS_FENCED)) && wasTold : wasTold || (await hasStopped(look, node)) === true) return;
  if (!hasStartedDiscard(context, node)) context.remember(INTACT, node);
  throw new Redo(`stop ${node}`, `${node} is running again`);
}

const IS_REWIND_SOURCE = `EXISTS (SELECT FROM pg_stat_activity WHERE application_name <> '${APPLICATION}' AND query ~ 'pg_read_binary_file.path, begin')`;

/** Patroni may be about to start the stopped server, and a start in the middle of a rewind damages the files. */
async function awaitPatroni(context: StepContext, { server, side, winner, patroni, look }: Resync): Promise<void> {
  if (patroni === null || context.recall(resyncKey(server.node)) === saveResultOf(context, side.node).snapshot) return;
  const isIdle = patroni.idleCheck();
  await context.until(`Patroni leaves ${server.node} alone`, async () => {
    if ((await hasStopped(look, server.node)) !== true) {
      if (!(await server.holds('pg_is_in_recovery()'))) return true;
      // Patroni restarts a standby in every cycle until it can log in.
      if (await server.holds(`${IS_FENCED} AND ${IS_SUPERUSER}`)) await server.run(withRules(closedRoles('NOT rolsuper')));
    }
    return (await winner.holds(IS_REWIND_SOURCE)) ? `a pg_rewind is reading ${winner.node}` : await isIdle();
  });
}

/** Before 16, pg_rewind reads the timeline from the control file, which only a checkpoint after the promotion updates. */
async function checkpoint(context: StepContext, { winner, winnerSide }: Resync): Promise<void> {
  const isCurrent = async (): Promise<true | string> =>
    (await winner.holds(`timeline_id = ${winnerSide.epoch} FROM pg_control_checkpoint()`)) || 'it has made no checkpoint yet';
  if ((await isCurrent()) !== true) await winner.asSuperuser(context, 'checkpoint', ['CHECKPOINT'], isCurrent);
}

/** Patroni, even if paused, may start the server first, and then the command fails. */
async function start(context: StepContext, resync: Resync, installation: Installation): Promise<void> {
  const { node } = resync.server;
  const check = (): Promise<true | Pending> => follows(context, resync);
  const restore = await restoreBeforeStart(context, resync);
  const printed = [...restore, startIfRestored(installation, restore.length > 0 ? keptConfiguration(context, node) : null)];
  try {
    await onHost(context, node, 'start', printed, check);
  } catch (error) {
    if (!isFailedCommand(error) || (await hasStopped(resync.look, node)) === true) throw error;
    await context.until(`${node}, whose command \`start\` has failed, follows the winner`, check);
  }
}

async function resynchronise(context: StepContext, resync: Resync): Promise<void> {
  const { server, side, look } = resync;
  const { node } = server;
  const check = (): Promise<true | Pending> => follows(context, resync);
  await awaitPatroni(context, resync);
  if ((await check()) === true) return;
  if (!mayDiscard(context, resync)) {
    if (context.recall(resyncKey(side.node)) === undefined) context.remember(INTACT, side.node);
    throw new Redo(CHECK_STEP, `${side.node} has no verified copy`);
  }
  const { snapshot } = saveResultOf(context, side.node);
  const wasTold = context.recall(resyncKey(node)) === snapshot;
  await checkNotRunning(context, resync, wasTold);
  if (context.recall(replacedKey(node)) !== snapshot) await context.verifySaved();
  const kept = keptConfiguration(context, node);
  // An earlier release has prepared the winner without clearing its target.
  await clearRecoveryTarget(context, resync.winner);
  await provideSlot(context, resync.winner, kept?.slot ?? '');
  if (!wasTold) {
    await checkpoint(context, resync);
    context.remember(resyncKey(node), snapshot);
  } else if (!hasStartedDiscard(context, node) && (context.hasHostCommand(node, 'rewind') || context.hasHostCommand(node, 'replace'))) {
    // A person may have done the work meanwhile. No command may run on a server that is up.
    await context.until(`${node} is stopped, or follows the winner`, async () => (await check()) === true || hasStopped(look, node));
    if ((await check()) === true) return;
  }
  const against = context.recall(`rewind failed at ${node}`) === true ? 'pg_rewind has failed' : againstRewind(context, resync);
  if (against !== null) context.say(`${node} needs a new copy: ${against}.`);
  const installation = context.recall<Installation>(installationKey(resync.server.node)) as Installation;
  let isDone = against === null && context.hasHostCommand(node, 'rewind') && (await rewound(context, node));
  const replacesNext = !isDone && context.hasHostCommand(node, 'replace') && !context.hasStartedHostCommand(node, 'replace');
  if (replacesNext && (await hasStopped(look, node)) !== true) {
    // A rewind also fails if a service manager has started the server again, and a running server must keep its folder.
    if ((await check()) === true) return;
    context.forgetHostCommand(node, 'stop');
    server.close();
    await onHost(context, node, 'stop', [stopCommand(installation)], () => hasStopped(look, node));
  }
  if (!isDone && context.hasHostCommand(node, 'replace')) isDone = await context.runHostCommand(node, 'replace').then(() => true);
  if (isDone) context.remember(replacedKey(node), snapshot);
  if (isDone) return await start(context, resync, installation);
  const copy = commandText(await resyncCommand(resync.winner, installation, kept, false));
  context.say(`First: ${await passwordAdvice(node, resync.winner)}.`);
  await context.askOperator(
    `Run this on the host of ${node}, as the owner of its files`,
    [await resyncCommand(resync.winner, installation, kept, against === null), startIfRestored(installation, kept)],
    check,
    against === null ? `Only if the rewind fails, as without the WAL of the last common checkpoint, run this in its place: ${copy}` : null,
  );
}

export const resyncStep = (resync: Resync): Step => ({
  id: `resync ${resync.server.node}`,
  title: `Make ${resync.server.node} a standby of ${resync.winner.node} (on its host): ${
    resync.side.epoch === resync.winnerSide.epoch
      ? 'copy it anew, because the timeline numbers are equal'
      : 'pg_rewind, or a new copy if that cannot work'
  }, then restore its own configuration and start it`,
  undo: 'irreversible',
  discards: true,
  run: (context) => resynchronise(context, resync),
});
