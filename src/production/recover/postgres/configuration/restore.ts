/**
 * Gives a resynced server its configuration back. That happens before its start if the host can be reached. Otherwise the running server
 * runs the script, and is restarted.
 */
import { basename } from 'node:path';
import { isFailedCommand } from '../../host-process.ts';
import { LEFT_TO_DO } from '../../journal.ts';
import { hasStopped, onHost } from '../../on-host.ts';
import { refusal } from '../../situation.ts';
import { ServerError, type Step, type StepContext } from '../../step.ts';
import { type Installation, installationKey, startAgain, stopCommand } from '../installation.ts';
import type { Resync } from '../resync.ts';
import { PROGRAM_FAILED, type Server } from '../server.ts';
import { literal } from '../sql-text.ts';
import { parseConninfo } from './conninfo.ts';
import { currentSetting, type KeptConfiguration, keptConfiguration } from './keep.ts';
import { profileOf, settingOf } from './profile.ts';
import { followsInRole } from './role.ts';
import { runIfLocal } from './same-host.ts';
import { RESTORE_SCRIPT, STATE, scriptStatement } from './scripts.ts';

export const restoreScriptOf = ({ folder }: KeptConfiguration): string => `${folder}/${RESTORE_SCRIPT}`;

/** A container's layer or a private /var/tmp may end with the server. The file of variables is a script that changes nothing. */
export async function checkKeptAfterStop(context: StepContext, node: string): Promise<void> {
  const kept = keptConfiguration(context, node);
  if (kept === null || !context.hasHostCommand(node, 'configure')) return;
  await context.runHostCommand(node, 'configure', { script: `${kept.folder}/variables` }).catch((error: unknown) => {
    if (!isFailedCommand(error)) throw error;
    throw refusal(
      `the command \`configure\` cannot run a script in ${kept.folder} while ${node} is stopped (its log is in ${context.files.path('commands')}): correct the command, or use --undo and give the server a lasting, writable parent of its data folder`,
    );
  });
  context.forgetHostCommand(node, 'configure');
}

/** Returns the commands that are left for a person to run before the start. */
export async function restoreBeforeStart(
  context: StepContext,
  { server: { node }, look }: Resync,
): Promise<readonly (readonly string[])[]> {
  const kept = keptConfiguration(context, node);
  if (kept === null || (await hasStopped(look, node)) !== true) return [];
  const script = restoreScriptOf(kept);
  if (!context.hasHostCommand(node, 'configure')) return (await runIfLocal(script)) ? [] : [['sh', script]];
  await context.runHostCommand(node, 'configure', { script });
  return [];
}

type Phase = 'restoring' | 'stopping' | 'starting' | 'done';

const restoredState = ({ folder }: KeptConfiguration): string => `restored:${basename(folder)}`;

const isRestored = async (server: Server, kept: KeptConfiguration): Promise<true | string> =>
  (await currentSetting(server, STATE)) === restoredState(kept) || "it still has the winner's configuration";

async function runAtServer(context: StepContext, server: Server, kept: KeptConfiguration): Promise<void> {
  if ((await isRestored(server, kept)) === true) return;
  const script = restoreScriptOf(kept);
  const statements = [scriptStatement('sh "$script"', { script: literal(script) }), 'SELECT pg_reload_conf()'];
  try {
    await server.asSuperuser(context, 'restore-configuration', statements, () => isRestored(server, kept));
  } catch (error) {
    if (!(error instanceof ServerError) || error.reason !== PROGRAM_FAILED) throw error;
    throw refusal(
      `${script} failed at ${server.node}, whose log says why: correct that, or restore its configuration yourself, add ${STATE} = '${restoredState(kept)}' to postgresql.auto.conf and reload; then run the same command again`,
    );
  }
}

async function restoreAfterStart(context: StepContext, { server, look }: Resync, kept: KeptConfiguration): Promise<void> {
  const { node } = server;
  const key = `late restore of ${node}`;
  const phase = (): Phase => context.recall<Phase>(key) ?? 'done';
  const enter = (next: Phase): void => context.remember(key, next);
  if (phase() === 'done' && (await isRestored(server, kept)) !== true) enter('restoring');
  if (phase() === 'restoring') {
    await runAtServer(context, server, kept);
    context.say(`${node} was started before it had its own configuration back, so it is restarted.`);
    context.forgetHostCommand(node, 'stop');
    context.forgetHostCommand(node, 'start');
    enter('stopping');
  }
  if (phase() === 'stopping') {
    server.close();
    const installation = context.recall<Installation>(installationKey(node)) as Installation;
    await onHost(context, node, 'stop', [stopCommand(installation)], () => hasStopped(look, node));
    enter('starting');
  }
  if (phase() === 'starting') {
    await startAgain(context, server);
    enter('done');
  }
}

/** The user's own commands decide the login, the command line and the places of tablespaces. */
async function reportChanges(context: StepContext, server: Server, kept: KeptConfiguration): Promise<void> {
  const profile = await profileOf(server);
  const login = parseConninfo(settingOf(profile, 'primary_conninfo'));
  const warning = `the primary_conninfo of ${server.node} has a superuser's password, in postgresql.auto.conf and readable by pg_monitor: use a role that may only replicate`;
  if (login.has('password') && (await server.holds(`rolsuper FROM pg_roles WHERE rolname = ${literal(login.get('user') ?? '')}`)))
    context.remember(`${LEFT_TO_DO}login of ${server.node}`, warning);
  for (const [name, value] of Object.entries(kept.commandLine))
    if (settingOf(profile, name) !== value)
      context.say(`${server.node} had ${name} = ${literal(value)} on its command line, and was started without that.`);
  for (const [oid, path] of Object.entries(kept.tablespaces))
    if ((profile.tablespaces[oid] ?? path) !== path)
      context.say(`The new copy of ${server.node} has the tablespace of ${path} in ${profile.tablespaces[oid]}.`);
}

const verifiedKey = (node: string): string => `configuration verified at ${node}`;

async function configure(context: StepContext, resync: Resync): Promise<void> {
  const { server, winner } = resync;
  const kept = keptConfiguration(context, server.node);
  if (kept === null)
    return context.say(
      `An earlier release stopped ${server.node} without keeping its configuration: check it against the saved settings.conf.`,
    );
  // The steps of this server are repeated if another loser is saved again, and the kept folder may be gone by then.
  if (context.recall(verifiedKey(server.node)) !== true) await restoreAfterStart(context, resync, kept);
  await reportChanges(context, server, kept);
  await context.until(`${server.node} follows ${winner.node} in its former role`, () => followsInRole(resync, kept));
  context.remember(verifiedKey(server.node), true);
}

export const configureStep = (resync: Resync): Step => ({
  id: `configure ${resync.server.node}`,
  title: `Check that ${resync.server.node} has its own configuration back, and follows in its former role`,
  undo: 'unneeded',
  run: (context) => configure(context, resync),
});
