/**
 * Gives a recording's folder to one watch. The operating system locks an empty file, and ends the lock with the process,
 * however that ends. Node.js reaches such locks only through SQLite. Unlike a process id, the lock means the same in
 * every container that shares the folder.
 */
import { closeSync, existsSync, mkdirSync, openSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';

export const LOCK_FILE = 'watch.lock';
const SQLITE_BUSY = 5;
/** A watch that was just killed may need this long to end. */
const WAIT_MS = 1500;

export class FolderLock {
  readonly #folder: string;
  #held: { close(): void } | null = null;

  /** False before Node.js 22.13. */
  static readonly isEnforced: boolean = isBuiltin('node:sqlite');

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Makes the folder and locks it, unless that is done. Throws LC_FILE if another watch has it, and errors of the disk. */
  take(mayWait: boolean): void {
    const [folder, path] = [this.#folder, join(this.#folder, LOCK_FILE)];
    mkdirSync(folder, { recursive: true });
    if (!existsSync(path)) {
      this.release();
      // SQLite would not say why it cannot make the file.
      closeSync(openSync(path, 'a'));
    }
    if (this.#held !== null || !FolderLock.isEnforced) return;
    const { DatabaseSync }: typeof import('node:sqlite') = createRequire(import.meta.url)('node:sqlite');
    const lock = new DatabaseSync(path);
    try {
      lock.exec(`PRAGMA busy_timeout = ${mayWait ? WAIT_MS : 0}; PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE`);
      this.#held = lock;
    } catch (error) {
      lock.close();
      if ((error as { readonly errcode?: number }).errcode !== SQLITE_BUSY) throw error;
      throw new LightconeError('LC_FILE', `another watch records in ${folder}: give each watch a folder of its own`, { folder }, error);
    }
  }

  release(): void {
    this.#held?.close();
    this.#held = null;
  }
}
