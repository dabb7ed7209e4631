/** The commands that a person runs to resync a stopped server. */
import { AND_THEN, WITH_INPUT } from '../step.ts';
import { type KeptConfiguration, sourceOf } from './configuration/keep.ts';
import { profileOf } from './configuration/profile.ts';
import { restoreScriptOf } from './configuration/restore.ts';
import { RESTORED_LINK } from './configuration/scripts.ts';
import { type Installation, programOf, startCommand } from './installation.ts';
import type { Server } from './server.ts';

type Command = readonly string[];

/** `pg_basebackup` needs empty folders, and would put each tablespace where the winner has it. */
async function copyCommands(winner: Server, installation: Installation, kept: KeptConfiguration | null): Promise<readonly Command[]> {
  const [{ folder }, program, source] = [installation, programOf(installation, 'pg_basebackup'), await sourceOf(winner)];
  const suffix = new Date().toISOString().replace(/\D/g, '').slice(0, 14);
  const moveAway = (path: string): Command => ['mv', '-T', path, `${path}.lost-${suffix}`];
  const backup = (target: string): Command => [program, '-d', source, '-D', target, '-c', 'fast', '--write-recovery-conf'];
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

/** The log's path exists only after the restore script has succeeded, so a start with other files fails. */
export const startIfRestored = (installation: Installation, kept: KeptConfiguration | null): Command =>
  startCommand(installation, kept === null ? installation.folder : `${kept.folder}/${RESTORED_LINK}`);

/** One line that ends at its first failure. It does not begin if the restore script is gone, because that file is its input. */
export async function resyncCommand(
  winner: Server,
  installation: Installation,
  kept: KeptConfiguration | null,
  isRewind: boolean,
): Promise<Command> {
  const rewind = [programOf(installation, 'pg_rewind'), '-D', installation.folder, ...(installation.rewindOptions ?? [])];
  const [first = [], ...others] = isRewind
    ? [[...rewind, '--source-server', await sourceOf(winner), '--write-recovery-conf']]
    : await copyCommands(winner, installation, kept);
  const rest = others.flatMap((command) => [AND_THEN, ...command]);
  if (kept === null) return [...first, ...rest];
  const script = restoreScriptOf(kept);
  return [...first, WITH_INPUT, script, ...rest, AND_THEN, 'sh', script];
}
