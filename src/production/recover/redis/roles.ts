/** Stores the roles of the servers in their configuration files and checks them, or tells the operator which lines to change. */
import { LEFT_TO_DO } from '../journal.ts';
import { refusal } from '../situation.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { findRewriteRisk, hasStoredRole, primaryIn } from './config-file.ts';
import { isFenced, settingsBeforeFence } from './fence.ts';
import { priorityBeforeSwitch } from './sentinels.ts';
import { isDenied, type Server } from './server.ts';

export const STORE_ROLES_YOURSELF = 'add --manual-roles, and give each server its new role yourself before it restarts';
export const MANUAL_ROLES_GIVEN = 'you gave --manual-roles';
const rewriteKey = ({ node }: Server): string => `rewrote the file of ${node}`;
const taskKey = ({ node }: Server): string => `${LEFT_TO_DO}role of ${node}`;

/** What gives a server its role after a restart. */
export type RoleSource = 'file' | 'sentinel' | 'operator';

/** The edit that stores a role. `primary` is `HOST PORT` for a replica, and null for the winner. */
export async function describeEdit(server: Server, primary: string | null): Promise<string> {
  const { config_file: file } = await server.info();
  const place = file === '' ? 'its command line' : `${file}, its included files and its command line`;
  const removal = `before ${server.node} restarts, remove every replicaof and slaveof from ${place}`;
  if (primary === null) return `${removal}, or it becomes a replica and may LOSE ITS DATA`;
  const login = (await server.setting('masterauth')) ? ' with its current masteruser and masterauth' : '';
  return `${removal}, and add \`${file === '' ? '--' : ''}replicaof ${primary}\`${login}, or its old role returns`;
}

/** The rewrite at the start of a resync also stores the fence, and the priority that a failover needed. */
function describeLeftovers(context: StepContext, server: Server): string {
  if (context.recall(rewriteKey(server)) !== true) return '';
  const priority = priorityBeforeSwitch(context, server);
  const settings = { ...settingsBeforeFence(context, server), ...(priority === undefined ? {} : { 'replica-priority': priority }) };
  const lines = Object.entries(settings).map(([name, value]) => `\`${name.replace('slave', 'replica')} ${value}\``);
  return lines.length === 0 ? '' : `. Its file may have kept temporary settings, such as the fence, so end it with ${lines.join(', ')}`;
}

const refusalToStore = ({ node }: Server, reason: string): Error =>
  refusal(`the role of ${node} is not stored, because ${reason}: correct that, or ${STORE_ROLES_YOURSELF}`);

/** Returns why the server did not rewrite its file, or null. */
export async function rewriteFile(context: StepContext, server: Server): Promise<string | null> {
  context.remember(rewriteKey(server), true);
  try {
    await server.call('CONFIG', 'REWRITE');
    return null;
  } catch (error) {
    if (isDenied(error)) return 'this user may not run CONFIG REWRITE';
    if (!(error instanceof ServerError && error.reason === 'ERR')) throw error;
    return 'it cannot rewrite its configuration file, which must be writable, as must its folder';
  }
}

/** False also for a server that cannot list its modules, because it is loading or refuses stale reads. */
export async function isRewriteSafe(server: Server): Promise<boolean> {
  try {
    return (await findRewriteRisk(server)) === null;
  } catch (error) {
    if (error instanceof ServerError && /^(LOADING|MASTERDOWN)$/.test(error.reason)) return false;
    throw error;
  }
}

/** Returns why the file does not have the server's current role after a rewrite, or null. */
async function rewriteAndCheck(context: StepContext, server: Server): Promise<string | null> {
  return (await rewriteFile(context, server)) ?? ((await hasStoredRole(server)) ? null : 'its rewritten file does not show that role');
}

/** A risk that the first step has not seen, as in the journal of an older release, does not stop the recovery: the edit is printed. */
export async function persistRole(context: StepContext, server: Server, roles: RoleSource): Promise<void> {
  const risk = roles === 'operator' ? MANUAL_ROLES_GIVEN : await findRewriteRisk(server);
  const failure = risk ?? (await rewriteAndCheck(context, server));
  if (failure === null) {
    if (context.recall(taskKey(server)) !== undefined) context.remember(taskKey(server), null);
    return;
  }
  if (risk === null && roles === 'file') throw refusalToStore(server, failure);
  const edit = `${await describeEdit(server, primaryIn(await server.info()))}${describeLeftovers(context, server)}`;
  if (context.recall(taskKey(server)) === edit) return;
  context.say(`The role of ${server.node} is not stored, because ${failure}. TO DO: ${edit}.`);
  context.remember(taskKey(server), edit);
}

/** Only a rewrite shows that a file is writable. The winner's role is stored before any server depends on it. */
export const checkFilesStep = (losing: readonly Server[], kept: readonly Server[]): Step => ({
  id: 'check the configuration files',
  title: 'Store the current settings with CONFIG REWRITE, only in the files whose role must change',
  undo: 'unneeded',
  async run(context) {
    const changing = [...losing];
    for (const server of kept) if (!(await hasStoredRole(server))) changing.push(server);
    // A doubt about any server leaves every file alone.
    for (const server of changing) {
      const risk = await findRewriteRisk(server);
      if (risk !== null) throw refusalToStore(server, risk);
    }
    // An undo would not remove the fence from the file.
    for (const server of changing) if (!(await isFenced(server))) await persistRole(context, server, 'file');
  },
});
