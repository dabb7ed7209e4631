/** Makes the files of an empty PostgreSQL cluster. */
import { realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { postgresProgram } from '../../../systems/index.ts';
import type { Keeper } from '../server.ts';
import { runServerTool } from '../temporary-server.ts';

const INITDB = ['--username=postgres', '--auth=trust', '--encoding=UTF8', '--no-sync', '--wal-segsize=1'];

/** `data` is a path in `folder` that does not exist yet. */
export async function createEmptyCluster(keeper: Keeper, binary: string, folder: string, data: string): Promise<void> {
  const file = join(dirname(realpathSync(binary)), 'initdb');
  // On SIGTERM it lets its server finish. A killed server would leave a System V segment behind.
  const initdb = (locale: string): Promise<void> =>
    runServerTool(
      keeper,
      postgresProgram.title,
      { file, args: [...INITDB, `--locale=${locale}`, data], cwd: folder },
      { signal: 'SIGTERM' },
    );
  await initdb('C.UTF-8').catch(() => initdb('C'));
}
