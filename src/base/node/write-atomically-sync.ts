/** The durable write for callers that cannot wait for a promise. */
import { closeSync, existsSync, fsyncSync, linkSync, openSync, renameSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { checkDirectorySync, type WriteOptions } from './write-options.ts';

export interface SyncWriteOptions extends WriteOptions {
  readonly temporary: string;
  /** May throw to keep the old file. */
  beforeRename?(): void;
  /** The new content has its name, even if the sync of the directory fails afterwards. */
  afterRename?(): void;
}

/** Makes new, renamed and removed names durable. Windows cannot open a directory, and needs no such call. */
export function syncDirectorySync(path: string): void {
  if (process.platform === 'win32') return;
  const fd = openSync(path, 'r');
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** A link never replaces an existing file, but a rename does. Some file systems have no links. */
export function renameExclusively(from: string, to: string): void {
  try {
    linkSync(from, to);
  } catch (error) {
    if (!['EPERM', 'ENOTSUP', 'ENOSYS'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    if (existsSync(to)) throw Object.assign(new Error(`${to} exists`), { code: 'EEXIST', syscall: 'rename', path: to });
    renameSync(from, to);
  }
  rmSync(from, { force: true });
}

/** Like `writeAtomically`. `fill` gets the descriptor of the temporary file. */
export function writeAtomicallySync(path: string, fill: (fd: number) => void, options: SyncWriteOptions): void {
  const { temporary, mode = 0o666, exclusive = false } = options;
  // A crash may have left one with other permissions.
  rmSync(temporary, { force: true });
  const fd = openSync(temporary, 'wx', mode);
  try {
    try {
      fill(fd);
      fsyncSync(fd);
    } finally {
      closeSync(fd);
    }
    options.beforeRename?.();
    (exclusive ? renameExclusively : renameSync)(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
  options.afterRename?.();
  try {
    syncDirectorySync(dirname(path));
  } catch (error) {
    checkDirectorySync(error, options);
  }
}
