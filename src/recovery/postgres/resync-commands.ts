/** The commands that a person runs to resync a stopped server. */
import { AND_THEN } from '../step.ts';
import { type KeptConfiguration, sourceOf } from './configuration/keep.ts';
import { profileOf } from './configuration/profile.ts';
import { restoreScriptOf } from './configuration/restore.ts';
import { type Installation, startCommand } from './installation.ts';
import type { Server } from './server.ts';

type Command = readonly string[];

const moveAway = (path: string): Command => ['mv', '-T', path, `${path}.lost`];

/** `pg_basebackup` needs empty folders, and would put each tablespace where the winner has it. */
async function copyCommands(winner: Server, folder: string, kept: KeptConfiguration | null): Promise<readonly Command[]> {
  const source = await sourceOf(winner);
  const backup = (target: string): Command => ['pg_basebackup', '-d', source, '-D', target, '-c', 'fast', '--write-recovery-conf'];
  const tablespaces = Object.entries(kept?.tablespaces ?? {});
  // The restore script moves the WAL into its folder, which may be a mount point that cannot be moved away.
  if (tablespaces.length === 0) return [backup(`${folder}.new`), moveAway(folder), ['mv', '-T', `${folder}.new`, folder]];
  const theirs = (await profileOf(winner)).tablespaces;
  const escaped = (path: string): string => path.replaceAll('=', '\\=');
  const mappings = tablespaces.flatMap(([oid, path]) =>
    theirs[oid] === undefined ? [] : ['-T', `${escaped(theirs[oid])}=${escaped(path)}`],
  );
  const outside = tablespaces.map(([, path]) => path).filter((path) => !path.startsWith(`${folder}/`));
  return [...[...outside, folder].map(moveAway), [...backup(folder), ...mappings]];
}

export async function resyncCommands(
  winner: Server,
  installation: Installation,
  kept: KeptConfiguration | null,
  isRewind: boolean,
): Promise<readonly Command[]> {
  const { folder } = installation;
  const commands = isRewind
    ? [['pg_rewind', '-D', folder, '--source-server', await sourceOf(winner), '--write-recovery-conf']]
    : await copyCommands(winner, folder, kept);
  const restore = kept === null ? [] : [AND_THEN, 'sh', restoreScriptOf(kept)];
  return [...commands.slice(0, -1), [...(commands.at(-1) as Command), ...restore], startCommand(installation)];
}
