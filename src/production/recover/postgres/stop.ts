/** The step that stops a server of a losing side, once all that it has is saved and copied. */

import { isAnswering } from '../../watch/index.ts';
import { usesKeepHost } from '../host-commands.ts';
import { LEFT_TO_DO } from '../journal.ts';
import { hasStopped, onHost } from '../on-host.ts';
import { refusal } from '../situation.ts';
import { Redo, ServerError, type Step, type StepContext } from '../step.ts';
import { archiveAdvice } from './archive-advice.ts';
import { resyncKey } from './before-discard.ts';
import { dropKeptConfiguration, keepConfiguration, keptConfiguration } from './configuration/keep.ts';
import { awaitRoute } from './configuration/probes.ts';
import { checkKeptAfterStop } from './configuration/restore.ts';
import { checkSaveFormat, hasCurrentCopy } from './copy/copy-step.ts';
import { filesAgainstRewind } from './inspect-folders.ts';
import { type Installation, installationKey, installationOf, startAgain, stopCommand } from './installation.ts';
import { hasReplayedAll } from './replay.ts';
import type { Resync } from './resync.ts';
import { checkUnchanged, hasComeBack, saveResultOf } from './save.ts';

const LOGICAL_SLOTS = "SELECT string_agg(slot_name, ', ') FROM pg_replication_slots WHERE slot_type = 'logical'";

/** A follower is neither saved nor copied, so it must have no WAL that the loser lacks. The loser is asked last, because it moves on. */
async function checkFollowers(context: StepContext, { server, side, look }: Resync): Promise<void> {
  if (side.followers.length === 0) return;
  const followers = (await look()).servers.filter(isAnswering).filter(({ node }) => side.followers.includes(node));
  const isKnown = (node: string): boolean => followers.some((one) => one.node === node && one.view.received !== null);
  const unknown = side.followers.find((node) => !isKnown(node) && context.recall(`stop of ${node}`) === undefined);
  if (unknown !== undefined)
    throw refusal(`${unknown} does not show how much WAL it has: let it start and replay, and run the same command again`);
  const stored = `CASE WHEN pg_is_in_recovery() THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())
    ELSE pg_current_wal_insert_lsn() END - '0/0'`;
  const end = Number(await server.use((session) => session.value(`SELECT ${stored}`)));
  const ahead = followers.find(({ view }) => view.epoch === side.epoch && (view.received ?? view.position) > end);
  if (ahead !== undefined)
    throw refusal(`${ahead.node} has received WAL that ${side.node} lacks, so it needs a save of its own: use --replan`);
}

/** Throws Redo unless the loser has nothing that is not saved. */
async function checkLoser(context: StepContext, { server, side, look }: Resync): Promise<void> {
  await checkUnchanged(context, server);
  if (side.leads) return;
  const replayed = await hasReplayedAll(look, server.node);
  // A server that has stopped meanwhile fails here, and is not taken for one with more WAL.
  if (replayed !== true && (await server.holds('pg_is_in_recovery()')))
    throw new Redo(`replay ${server.node}`, `${server.node} has received WAL that it has not replayed`);
}

/** After a resume, a server that has passed the check may be shutting down. Any other error says nothing about its data. */
async function mayBeStopping(context: StepContext, { server: { node }, look }: Resync): Promise<boolean> {
  if ((await look()).servers.filter(isAnswering).some((one) => one.node === node)) return false;
  return !context.hasHostCommand(node, 'stop') || context.hasStartedHostCommand(node, 'stop') || (await hasStopped(look, node)) === true;
}

const archiveKey = (node: string): string => `${LEFT_TO_DO}archive of ${node}`;
export const unwritableKey = (node: string): string => `files that pg_rewind cannot overwrite at ${node}`;
export const lacksWalKey = (node: string): string => `WAL of the fork is missing at ${node}`;

/** `pg_rewind` reads the server's own WAL, which a follower may have recycled, or never had. */
async function lacksWalOfFork({ server, side, winner }: Resync): Promise<boolean> {
  const fork = side.forks[winner.node]?.position;
  if (fork === undefined) return false;
  const hex = (from: number): string => `('x' || substr(name, ${from}, 8))::bit(32)::bigint`;
  const start = `(${hex(9)} << 32) + ${hex(17)} * pg_size_bytes(current_setting('wal_segment_size'))`;
  return await server.holds(`min(${start}) >= ${fork} FROM pg_ls_waldir() WHERE name ~ '^[0-9A-F]{24}$'`);
}

async function checkBeforeStop(context: StepContext, resync: Resync): Promise<void> {
  const { server, side, hasCopy } = resync;
  const { node } = server;
  if (usesKeepHost(resync.hosts[node])) await awaitRoute(context, server, resync.winner);
  if (node === side.node) {
    await checkLoser(context, resync);
    checkSaveFormat(context, node);
    if (!hasCopy && !hasCurrentCopy(context, node)) throw new Redo(`copy ${node}`, `${node} has no verified copy`);
    await checkFollowers(context, resync);
  }
  // A server that has come back from a resync may have the winner's files.
  const mayBeReplaced =
    context.recall(resyncKey(node)) !== undefined && (keptConfiguration(context, node) !== null || hasComeBack(context, node));
  if (!mayBeReplaced) {
    context.remember(installationKey(node), await installationOf(server));
    context.remember(lacksWalKey(node), await lacksWalOfFork(resync));
    context.remember(unwritableKey(node), await filesAgainstRewind(server, resync.winner));
    context.remember(archiveKey(node), await archiveAdvice(server, side, resync.winnerSide));
    await keepConfiguration(context, resync);
  }
  const slots = await server.use((session) => session.value(LOGICAL_SLOTS));
  if (slots !== null) context.say(`The logical slots of ${node} end here, so their consumers must start anew at the winner: ${slots}.`);
}

async function stop(context: StepContext, resync: Resync): Promise<void> {
  const { server, side, look } = resync;
  const { node } = server;
  const checked = node === side.node ? saveResultOf(context, node).snapshot : 'follower';
  try {
    await checkBeforeStop(context, resync);
    context.remember(`stop of ${node}`, checked);
  } catch (error) {
    const wasChecked = error instanceof ServerError && context.recall(`stop of ${node}`) === checked;
    if (!wasChecked || !(await mayBeStopping(context, resync))) throw error;
  }
  // A person may take hours, so the check goes on until the server has stopped.
  const isStopped = async (): Promise<true | string> => {
    const state = await hasStopped(look, node);
    if (state !== true && node === side.node) await checkLoser(context, resync).finally(() => server.close());
    return state;
  };
  server.close();
  if (context.hasHostCommand(node, 'stop') && (await hasStopped(look, node)) !== true) await resync.patroni?.runCycle();
  const installation = context.recall<Installation>(installationKey(node)) as Installation;
  await onHost(context, node, 'stop', [stopCommand(installation)], isStopped);
  await checkKeptAfterStop(context, node);
}

async function undoStop(context: StepContext, { server }: Resync): Promise<void> {
  context.remember(archiveKey(server.node), null);
  await startAgain(context, server);
  await dropKeptConfiguration(context, server);
}

export const stopStep = (resync: Resync): Step => ({
  id: `stop ${resync.server.node}`,
  title: `Stop ${resync.server.node} (on its host)${resync.server.node === resync.side.node ? ', if it has committed nothing since the save' : ''}`,
  undo: { title: `start ${resync.server.node}`, run: (context) => undoStop(context, resync) },
  run: (context) => stop(context, resync),
});
