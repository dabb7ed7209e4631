/** Replaces the file of a replica, and keeps its links, permissions and owner. */
import { lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { type FileHandle, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, sep } from 'node:path';
import { digest } from '../../base/core/index.ts';
import { nodeFiles, writeAtomically } from '../../base/node/write-atomically.ts';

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

export interface Replacement {
  /** The file whose permissions and owner the new one gets, if it exists. Default: the one that is replaced. */
  readonly model?: string;
  /** Default: only where the file system can, because a shared folder may be of any kind. */
  readonly directorySync?: 'required';
  /** May throw to keep the old file. */
  beforeRename?(): Promise<void>;
  afterRename?(): void;
}

/** Writes `temporary`, and renames it to `path`. */
export async function replaceFile(path: string, temporary: string, bytes: Uint8Array, options: Replacement = {}): Promise<void> {
  const like = await stat(options.model ?? path).catch(() => null);
  const files = nodeFiles({ mode: like === null ? 0o666 : like.mode & 0o700, directorySync: options.directorySync ?? 'if possible' });
  const rename = async (from: string, to: string): Promise<void> => {
    await options.beforeRename?.();
    await files.rename(from, to);
    options.afterRename?.();
  };
  const fill = async (file: FileHandle): Promise<void> => {
    if (like !== null) {
      // Only root may give a file away, and some file systems have neither owners nor modes.
      await file
        .chown(like.uid, like.gid)
        .catch(() => file.chown(-1, like.gid))
        .catch(() => {});
      await file.chmod(like.mode & 0o777).catch(() => {});
    }
    await file.writeFile(bytes);
  };
  await writeAtomically({ ...files, rename }, path, fill, temporary);
}

/** Keeps the content of a damaged file beside it, before the file is replaced. Returns the path of the copy. */
export async function keepDamaged(path: string, bytes: Uint8Array): Promise<string> {
  const copy = `${path}.damaged-${digest(bytes)}`;
  await replaceFile(copy, `${copy}.new`, bytes, { model: path });
  return copy;
}
