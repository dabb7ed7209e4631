/** Writes of whole files that leave either the old or the new content, also after a crash or on a full disk. */
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { digest } from '../core/index.ts';

/** Writes `temporary`, and renames it to `path`. `beforeRename` may throw to keep the old file. */
export async function replaceFile(path: string, temporary: string, bytes: Uint8Array, beforeRename?: () => Promise<void>): Promise<void> {
  try {
    await writeFile(temporary, bytes, { flush: true });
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
  await replaceFile(copy, `${copy}.new`, bytes);
  return copy;
}
