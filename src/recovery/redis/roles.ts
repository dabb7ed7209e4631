/** Stores the roles of the servers in their configuration files, so that a restart does not bring back a second primary. */

import { FENCE_REPLICAS } from '../../monitor/index.ts';
import { refusal } from '../situation.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { type Fields, isDenied, type Server } from './server.ts';

export const STORE_ROLES_YOURSELF = 'add --manual-roles, and give each server its new role yourself before it restarts';

async function tryRewrite(server: Server): Promise<boolean> {
  try {
    await server.call('CONFIG', 'REWRITE');
    return true;
  } catch (error) {
    if (isDenied(error) || (error instanceof ServerError && error.reason === 'ERR')) return false;
    throw error;
  }
}

/** Only a rewrite shows that a file can be rewritten. It stores the settings that are in effect already. */
async function checkRewritable(servers: readonly Server[]): Promise<void> {
  for (const server of servers) {
    // An undo would not remove the fence from the file.
    if ((await server.setting('min-slaves-to-write')) === String(FENCE_REPLICAS)) continue;
    await server.tryCall('CONFIG', 'REWRITE').catch((error: unknown) => {
      if (!(error instanceof ServerError) || error.reason !== 'ERR') throw error;
      throw refusal(
        `${server.node} cannot rewrite its configuration file, so a restart would bring back its old role: make the file and its folder writable, or ${STORE_ROLES_YOURSELF}`,
      );
    });
  }
}

export const checkFilesStep = (servers: readonly Server[]): Step => ({
  id: 'check the configuration files',
  title: 'Check with CONFIG REWRITE that the servers can store their roles',
  undo: 'unneeded',
  run: () => checkRewritable(servers),
});

export async function persistRole(context: StepContext, server: Server): Promise<void> {
  if (!(await tryRewrite(server)))
    context.say(
      `${server.node} cannot rewrite its configuration: give it its new role there yourself, or a restart brings back the old one.`,
    );
}

/** No command shows a server's command line or included files. Null: the server shows no sign of having been a replica. */
export const warnOfStartOptions = ({ node }: Server, info: Fields): string | null =>
  Number(info.second_repl_offset) < 0
    ? null
    : `${node} was promoted: if its command line or an included file has replicaof, remove that, or a restart makes it a replica again`;
