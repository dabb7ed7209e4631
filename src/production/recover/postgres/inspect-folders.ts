/** Whether the printed commands can replace a losing server's folders. It only reads. */
import { shellWord } from '../../../verdicts/report/index.ts';
import type { HostCommands } from '../host-commands.ts';
import type { Remarks } from './configuration/probes.ts';
import { profileOf } from './configuration/profile.ts';
import { installationOf } from './installation.ts';
import { IS_SUPERUSER, type Server } from './server.ts';

async function pathsWhere(server: Server, paths: readonly string[], condition: string): Promise<readonly string[]> {
  if (await server.succeeds(`for path in ${paths.map(shellWord).join(' ')}; do if ${condition}; then exit 1; fi; done`)) return [];
  const found: string[] = [];
  for (const path of paths) if (await server.succeeds(`path=${shellWord(path)}; ${condition}`)) found.push(path);
  return found;
}

/** To move a link away would put the new copy on another disk. */
const IS_IMMOVABLE =
  'parent=$(dirname "$path"); [ -L "$path" ] || [ ! -w "$parent" ] || mountpoint -q "$path" || [ "$(stat -c %d "$path")" != "$(stat -c %d "$parent")" ]';

/** pg_rewind writes each of the winner's files in place, and ends at a file of another type (decide_file_action in filemap.c). */
export async function filesAgainstRewind(server: Server, winner: Server): Promise<readonly string[]> {
  if (!(await server.holds(IS_SUPERUSER)) || !(await winner.holds(IS_SUPERUSER))) return [];
  const rows = await winner.use((session) => session.rows("SELECT name FROM pg_ls_dir('.') name WHERE name <> 'pg_wal'"));
  const names = rows.map(([name]) => name as string);
  return await pathsWhere(server, names, '[ -f "$path" ] && { [ -L "$path" ] || [ ! -w "$path" ]; }');
}

export async function inspectFolders(
  server: Server,
  winner: Server,
  hasSameTimeline: boolean,
  { rewind, replace }: HostCommands[string] = {},
): Promise<Remarks> {
  if (replace !== undefined || !(await server.holds(IS_SUPERUSER))) return { obstacles: [], notes: [] };
  const { folder, canRewind } = await installationOf(server);
  const tablespaces = Object.values((await profileOf(server)).tablespaces).filter((path) => !path.startsWith(`${folder}/`));
  const immovable = await pathsWhere(server, [folder, ...tablespaces], IS_IMMOVABLE);
  const needsCopy = hasSameTimeline || !canRewind;
  const files = needsCopy || rewind !== undefined ? [] : await filesAgainstRewind(server, winner);
  const notes = files.map(
    (file) => `if ${server.node} loses, it is copied anew, because pg_rewind cannot overwrite ${file}: make that a plain, writable file`,
  );
  if (immovable.length === 0) return { obstacles: [], notes };
  const fault = `the printed commands cannot move ${immovable.join(', ')} away (a mount point, a link, or in a read-only folder): add a command \`replace\` that empties each folder and copies into it`;
  if (needsCopy || files.length > 0) return { obstacles: [`${server.node} needs a new copy, and ${fault}`], notes };
  return { obstacles: [], notes: [`if ${server.node} loses and cannot be rewound, ${fault}`] };
}
