/** Stores the roles of the servers in their configuration files, so that a restart does not bring back a second primary. */

import { FENCE_REPLICAS } from '../../monitor/index.ts';
import { redisFields } from '../../systems/index.ts';
import { refusal } from '../situation.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { type Fields, isDenied, type Server } from './server.ts';

export const STORE_ROLES_YOURSELF = 'add --manual-roles, and give each server its new role yourself before it restarts';

/** What gives a server its role after a restart. */
export type RoleSource = 'file' | 'sentinel' | 'operator';

export async function tryRewrite(server: Server): Promise<'done' | 'denied' | 'failed'> {
  try {
    await server.call('CONFIG', 'REWRITE');
    return 'done';
  } catch (error) {
    if (isDenied(error)) return 'denied';
    if (error instanceof ServerError && /^(ERR|LOADING)$/.test(error.reason)) return 'failed';
    throw error;
  }
}

const notRewritable = ({ node }: Server): Error =>
  refusal(
    `${node} cannot rewrite its configuration file, so a restart would bring back its old role: make the file and its folder writable, or ${STORE_ROLES_YOURSELF}`,
  );

/** Only a rewrite shows that a file can be rewritten. It stores the settings that are in effect already. */
async function checkRewritable(servers: readonly Server[]): Promise<void> {
  for (const server of servers) {
    // An undo would not remove the fence from the file.
    if ((await server.setting('min-slaves-to-write')) === String(FENCE_REPLICAS)) continue;
    if ((await tryRewrite(server)) === 'failed') throw notRewritable(server);
  }
}

export const checkFilesStep = (servers: readonly Server[]): Step => ({
  id: 'check the configuration files',
  title: 'Check with CONFIG REWRITE that the servers can store their roles',
  undo: 'unneeded',
  run: () => checkRewritable(servers),
});

/** The successful rewrites. Before Redis 7, all subcommands of CONFIG are counted together. */
async function countRewrites(server: Server): Promise<number> {
  const statistics = redisFields(await server.call('INFO', 'commandstats'));
  const line = statistics['cmdstat_config|rewrite'] ?? statistics.cmdstat_config ?? '';
  return Number(/^calls=(\d+)/.exec(line)?.[1] ?? 0) - Number(/failed_calls=(\d+)/.exec(line)?.[1] ?? 0);
}

/** The count is in the journal, because the administrator may act between two runs. */
async function askForRewrite(context: StepContext, server: Server): Promise<void> {
  const key = `rewrites of ${server.node}`;
  const before = Math.min(context.recall<number | null>(key) ?? Number.POSITIVE_INFINITY, await countRewrites(server));
  context.remember(key, before);
  const isStored = async (): Promise<true | string> =>
    (await countRewrites(server)) > before || `${server.node} has not stored its role; if it cannot, ${STORE_ROLES_YOURSELF}`;
  await server.asAdministrator(context, [['CONFIG', 'REWRITE']], isStored);
}

export async function persistRole(context: StepContext, server: Server, roles: RoleSource): Promise<void> {
  const outcome = roles === 'operator' ? null : await tryRewrite(server);
  if (outcome === 'done') return;
  if (roles !== 'file')
    context.say(`Store the role of ${server.node} in its configuration yourself, or a restart brings back the old role.`);
  else if (outcome === 'denied') await askForRewrite(context, server);
  else throw notRewritable(server);
}

/** A resync that is repeated needs another rewrite. */
export const forgetRewrites = (context: StepContext, { node }: Server): void => context.remember(`rewrites of ${node}`, null);

/** No command shows a server's command line or included files. Null: the server shows no sign of having been a replica. */
export const warnOfStartOptions = ({ node }: Server, info: Fields): string | null =>
  Number(info.second_repl_offset) < 0
    ? null
    : `${node} was promoted: if its command line or an included file has replicaof, remove that, or a restart makes it a replica again`;
