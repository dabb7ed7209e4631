/** The durable write that does not block. A test can replace its file operations to simulate power cuts. */
import { type FileHandle, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { renameExclusively } from './write-atomically-sync.ts';
import { checkDirectorySync, type WriteOptions } from './write-options.ts';

export interface SyncedFile {
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface AtomicFiles<File extends SyncedFile> {
  open(path: string, mode: 'create'): Promise<File>;
  rename(from: string, to: string): Promise<void>;
  /** A missing file is no error. */
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
}

/** Files with this suffix are unfinished. Whoever opens their directory removes them. */
export const TEMPORARY = '.tmp';

/** Creates or replaces `path` durably. After a crash or an error, it has either all that `fill` wrote or its old content. */
export async function writeAtomically<File extends SyncedFile>(
  files: AtomicFiles<File>,
  path: string,
  fill: (file: File) => Promise<void>,
  temporary = path + TEMPORARY,
): Promise<void> {
  try {
    const file = await files.open(temporary, 'create');
    try {
      await fill(file);
      await file.sync();
    } finally {
      await file.close();
    }
    await files.rename(temporary, path);
  } catch (error) {
    await files.remove(temporary).catch(() => {});
    throw error;
  }
  await files.syncDirectory(dirname(path));
}

/** Makes new, renamed and removed names durable. Windows cannot open a directory, and needs no such call. */
export async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  const directory = await open(path);
  await directory.sync().finally(() => directory.close());
}

/** The file operations of Node.js. */
export function nodeFiles(options: WriteOptions = {}): AtomicFiles<FileHandle> {
  const remove = (path: string): Promise<void> => rm(path, { force: true });
  return {
    async open(path) {
      // A crash may have left one with other permissions.
      await remove(path);
      return await open(path, 'wx', options.mode);
    },
    rename: async (from, to) => (options.exclusive === true ? renameExclusively(from, to) : await rename(from, to)),
    remove,
    syncDirectory: (path) => syncDirectory(path).catch((error: unknown) => checkDirectorySync(error, options)),
  };
}
