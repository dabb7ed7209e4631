/** A backup from the folder of a store that is not running. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { systemFiles } from '../../real-time-host/index.ts';
import { backupStream, hasMember, isUnusableFolder, type LogPosition, readFolder, readStoreId, readSuspension } from '../member/index.ts';
import { StoreMachine } from './machine.ts';

export interface OfflineBackup {
  /** The folder of the member that is furthest ahead. */
  readonly dir: string;
  /** In hexadecimal. Null if every file that has the id is lost or damaged. */
  readonly clusterId: string | null;
  readonly revision: number;
  readonly position: LogPosition;
  readonly bytes: AsyncIterable<Uint8Array>;
}

/** A backup does not need `member.json`, and a folder that has lost it may have the newest writes. */
const holdsData = (dir: string): boolean => hasMember(dir) || ['log', 'snapshots'].every((name) => existsSync(join(dir, name)));

/** Folders that were set aside may be of another store, so they are read only when they are named themselves. */
function membersIn(dir: string): string[] {
  if (holdsData(dir)) return [dir];
  try {
    return existsSync(dir)
      ? readdirSync(dir).flatMap((name) => (!name.includes('.old-') && holdsData(join(dir, name)) ? join(dir, name) : []))
      : [];
  } catch (error) {
    throw new LightconeError(
      'LC_FILE',
      `${dir} cannot be read as a folder (${(error as NodeJS.ErrnoException).code})`,
      { path: dir },
      error,
    );
  }
}

interface Source extends Pick<OfflineBackup, 'dir' | 'clusterId' | 'revision'> {
  /** The revision at which its store was restored, or 0. It tells stores apart where an id is lost. */
  readonly restoredAt: number;
}

async function describeSource(dir: string, { state: { keys } }: StoreMachine): Promise<Source> {
  const clusterId = (await readStoreId({ dir, files: systemFiles })) ?? null;
  return { dir, clusterId, revision: keys.revision, restoredAt: keys.gaps.at(-1)?.before ?? 0 };
}

/** Terms begin again after a restore, so a folder from before it would often seem to be ahead. */
function checkOneStore(dir: string, sources: readonly Source[]): void {
  const ids = new Set(sources.flatMap(({ clusterId }) => clusterId ?? []));
  if (ids.size <= 1 && new Set(sources.map(({ restoredAt }) => restoredAt)).size <= 1) return;
  const found = sources.map((source) => `${source.dir}: store ${source.clusterId ?? 'unknown'}, revision ${source.revision}`).join('; ');
  throw new LightconeError('LC_FILE', `${dir} holds members of different stores (${found}): give the folder of one member as --dir`, {
    path: dir,
  });
}

/** `dir` is the folder of `up`, or that of one member. A damaged member is left out, and `warn` is told. */
export async function backUpFolder(dir: string, warn: (line: string) => void): Promise<OfflineBackup> {
  const dirs = membersIn(dir);
  const sources: Source[] = [];
  let best: OfflineBackup | undefined;
  let damage: Error | undefined;
  for (const member of dirs) {
    const machine = new StoreMachine();
    try {
      const position = await readFolder(member, machine);
      const source = await describeSource(member, machine);
      sources.push(source);
      if (source.clusterId !== null) machine.storeId = BigInt(`0x${source.clusterId}`);
      // A damaged note must not keep the data from being saved.
      const suspension = await readSuspension({ dir: member, files: systemFiles }).catch(() => undefined);
      if (suspension) warn(`the store of ${member} has stopped for store ${suspension.by.id}, whose writes this backup lacks`);
      if (best === undefined || (position.term - best.position.term || position.index - best.position.index) > 0)
        best = { ...source, position, bytes: backupStream(machine) };
    } catch (error) {
      if (!isUnusableFolder(error)) throw error;
      damage = error;
      if (dirs.length > 1) warn(`left out: ${error.message}`);
    }
  }
  checkOneStore(dir, sources);
  if (best !== undefined) return best;
  throw damage ?? new LightconeError('LC_FILE', `${dir} holds no member of a store: give the --dir of \`lightcone up\``, { path: dir });
}
