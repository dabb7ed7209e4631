/** Writes of whole files that leave either the old or the new content, also after a crash or on a full disk. */
import { lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { open, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, sep } from 'node:path';
import { digest } from '../core/index.ts';

/** The path without symbolic links, also if the file that a link names does not exist yet. Its folder must exist. */
export function resolveLinks(path: string): string {
  try {
    return realpathSync.native(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  const folder = realpathSync.native(dirname(path));
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return join(folder, basename(path));
  const target = readlinkSync(path);
  // Not `join`: it would drop a `..` that follows a link.
  return resolveLinks(isAbsolute(target) ? target : folder + sep + target);
}

/** Writes a new file with the permissions and owner of `model`, if that exists. */
async function writeLike(model: string, path: string, bytes: Uint8Array): Promise<void> {
  const like = await stat(model).catch(() => null);
  // A crash may have left one with other permissions.
  await rm(path, { force: true });
  const file = await open(path, 'wx', like === null ? 0o666 : like.mode & 0o700);
  try {
    if (like !== null) {
      // Only root may give a file away, and some file systems have neither owners nor modes.
      await file
        .chown(like.uid, like.gid)
        .catch(() => file.chown(-1, like.gid))
        .catch(() => {});
      await file.chmod(like.mode & 0o777).catch(() => {});
    }
    await file.writeFile(bytes);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Writes `temporary`, and renames it to `path`. `beforeRename` may throw to keep the old file. `model` gives the permissions. */
export async function replaceFile(
  path: string,
  temporary: string,
  bytes: Uint8Array,
  beforeRename?: () => Promise<void>,
  model = path,
): Promise<void> {
  try {
    await writeLike(model, temporary, bytes);
    await beforeRename?.();
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {});
    throw error;
  }
}

export async function syncFolderOf(path: string): Promise<void> {
  // Windows opens no folders.
  if (process.platform === 'win32') return;
  const folder = await open(dirname(path));
  await folder.sync().finally(() => folder.close());
}

/** Keeps the content of a damaged file beside it, before the file is replaced. Returns the path of the copy. */
export async function keepDamaged(path: string, bytes: Uint8Array): Promise<string> {
  const copy = `${path}.damaged-${digest(bytes)}`;
  await replaceFile(copy, `${copy}.new`, bytes, undefined, path);
  return copy;
}
