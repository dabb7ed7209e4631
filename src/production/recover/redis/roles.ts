/** Stores the roles of the servers in their configuration files, or tells the operator which line to change. */
import { FENCE_REPLICAS } from '../../watch/index.ts';
import { LEFT_TO_DO } from '../journal.ts';
import { refusal } from '../situation.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { findRewriteRisk, mayHaveUnstoredRole } from './config-file.ts';
import { isDenied, type Server } from './server.ts';

export const STORE_ROLES_YOURSELF = 'add --manual-roles, and give each server its new role yourself before it restarts';
const rewriteKey = ({ node }: Server): string => `rewrote the file of ${node}`;

/** What gives a server its role after a restart. */
export type RoleSource = 'file' | 'sentinel' | 'operator';

/** The edit that stores a role. `primary` is `HOST PORT` for a replica, and null for the winner. */
export async function describeEdit(server: Server, primary: string | null): Promise<string> {
  const { config_file: file } = await server.info();
  const place = file === '' ? 'its command line' : `${file}, its included files and its command line`;
  const removal = `before ${server.node} restarts, remove every replicaof and slaveof from ${place}`;
  if (primary === null) return `${removal}, or it becomes a replica and may LOSE ITS DATA`;
  return `${removal}, and add \`${file === '' ? '--' : ''}replicaof ${primary}\`, or its old role returns`;
}

/** Returns why the file was not rewritten, or null. */
export async function rewriteIfSafe(context: StepContext, server: Server): Promise<string | null> {
  try {
    // After a restart, the default user that an earlier step has stored would look like a risk.
    const risk = context.recall(rewriteKey(server)) === true ? null : await findRewriteRisk(server);
    if (risk !== null) return risk;
    await server.call('CONFIG', 'REWRITE');
    context.remember(rewriteKey(server), true);
    return null;
  } catch (error) {
    if (isDenied(error)) return 'this user may not run CONFIG REWRITE';
    if (!(error instanceof ServerError && /^(ERR|LOADING)$/.test(error.reason))) throw error;
    return 'it cannot rewrite its configuration file, which must be writable, as must its folder';
  }
}

export async function persistRole(context: StepContext, server: Server, roles: RoleSource): Promise<void> {
  const failure = roles === 'operator' ? 'you gave --manual-roles' : await rewriteIfSafe(context, server);
  if (failure === null) return;
  const problem = `role of ${server.node} is not stored, because ${failure}`;
  if (roles === 'file') throw refusal(`the ${problem}: correct that, or ${STORE_ROLES_YOURSELF}`);
  const { role, master_host, master_port } = await server.info();
  const edit = await describeEdit(server, role === 'master' ? null : `${master_host} ${master_port}`);
  const fence = context.recall(rewriteKey(server)) === true ? `. Also remove any \`min-replicas-to-write ${FENCE_REPLICAS}\`` : '';
  context.say(`The ${problem}. TO DO: ${edit}${fence}.`);
  context.remember(`${LEFT_TO_DO}role of ${server.node}`, edit + fence);
}

/** Only a rewrite shows that a file is writable. The winner's role is stored before any server depends on it. */
export const checkFilesStep = (losing: readonly Server[], kept: readonly Server[]): Step => ({
  id: 'check the configuration files',
  title: 'Store the current settings with CONFIG REWRITE, only in the files whose role must change',
  undo: 'unneeded',
  async run(context) {
    // An undo would not remove the fence from the file.
    for (const server of losing)
      if ((await server.setting('min-slaves-to-write')) !== String(FENCE_REPLICAS)) await persistRole(context, server, 'file');
    for (const server of kept) if (await mayHaveUnstoredRole(server)) await persistRole(context, server, 'file');
  },
});
