/** The folder of `--folder`. Each recovery has a numbered folder in it, so a later one never overwrites what an earlier one saved. */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { FileLock } from '../../base/node/file-lock.ts';
import { Journal } from './journal.ts';
import { diskError, makeFolder, onDisk, SavedFiles } from './saved-files.ts';
import { refusal } from './situation.ts';

export interface RecoveryFolder {
  readonly journal: Journal;
  readonly files: SavedFiles;
}

const JOURNAL = 'journal.jsonl';
const NUMBERED = /^[1-9]\d{0,8}$/;

const recoveryAt = (folder: string): RecoveryFolder => ({ journal: new Journal(join(folder, JOURNAL)), files: new SavedFiles(folder) });
const numbered = (root: string, number: number): RecoveryFolder => recoveryAt(resolve(root, String(number)));

/** The recovery that is under way, or else a new one, and the last one if it is closed. It writes nothing. Throws LC_FILE. */
export function recoveriesIn(root: string): { readonly current: RecoveryFolder; readonly closed: RecoveryFolder | null } {
  const names = existsSync(root) ? onDisk(root, () => readdirSync(root)) : [];
  const last = Math.max(1, ...names.filter((name) => NUMBERED.test(name)).map(Number));
  const latest = numbered(root, last);
  return latest.journal.isClosed ? { current: numbered(root, last + 1), closed: latest } : { current: latest, closed: null };
}

/** The recovery in a numbered folder, or the last one in a folder of such folders. Throws LC_FILE. */
export function savedRecoveryIn(path: string): RecoveryFolder {
  const inside = (): RecoveryFolder => {
    const { current, closed } = recoveriesIn(path);
    return closed ?? current;
  };
  const folder = existsSync(join(path, JOURNAL)) ? recoveryAt(resolve(path)) : inside();
  if (folder.journal.plan === null)
    throw new LightconeError('LC_FILE', `${path} holds no recovery: name the folder that \`recover --apply\` has written`, { path });
  return folder;
}

/** The other numbered folders beside that of a recovery. */
export function siblingsOf({ files: { folder } }: RecoveryFolder): readonly string[] {
  const names = onDisk(folder, () => readdirSync(dirname(folder))).filter((name) => NUMBERED.test(name));
  return names.map((name) => join(dirname(folder), name)).filter((other) => other !== folder && existsSync(join(other, 'saved')));
}

/** Throws LC_RECOVERY if another process uses the folder. */
export async function lockFolder(root: string): Promise<FileLock> {
  try {
    makeFolder(resolve(root));
    return (await FileLock.acquire(join(root, 'recovery'))).guardFolder();
  } catch (error) {
    if (!(error instanceof LightconeError) || error.data.pid === undefined) throw diskError(error, root);
    throw refusal(`another recovery is running in ${root}, as process ${error.data.pid}: wait for it, or stop it`);
  }
}
