/**
 * Records of a replica in one file (`file-format.ts`). A snapshot is written beside the file and then takes its place. A damaged
 * file is refused and left as it is. A second process that opens the file is refused (`file-lock.ts`).
 */
import { existsSync, statSync, writeSync } from 'node:fs';
import { type FileHandle, open, readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { FileLock } from '../../base/node/file-lock.ts';
import { keepDamaged, replaceFile, resolveLinks } from './durable-files.ts';
import { isDiskFull, logError, storageError } from './errors.ts';
import { frame, HEADER, header, parseFile } from './file-format.ts';
import type { Storage } from './saved-replica.ts';

interface FileOptions {
  /** Opens a damaged file with the records before the damage. The original is kept beside it. */
  readonly salvage?: boolean;
}

const FILE_FIELDS: OptionFields<FileOptions> = { salvage: 'warn' };

/** How the open files end if the process exits without `close`. */
const atExit = new Set<() => void>();
let isExitWatched = false;

function watchExit(end: () => void): void {
  atExit.add(end);
  if (isExitWatched) return;
  isExitWatched = true;
  process.once('exit', () => {
    for (const run of atExit) run();
  });
}

async function writeAt(file: FileHandle, bytes: Buffer, position: number): Promise<void> {
  // A disk that is nearly full takes a part, and fails on the rest.
  for (let done = 0; done < bytes.length; ) done += (await file.write(bytes, done, bytes.length - done, position + done)).bytesWritten;
}

/** It changes with every write to the file. */
function versionOf(path: string): string {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
  return `${stats?.ino} ${stats?.size} ${stats?.mtimeNs}`;
}

class FileStorage implements Storage {
  readonly name: string;
  readonly #salvage: boolean;
  #path: string;
  #lock: FileLock | null = null;
  /** Null if the file must be rewritten before the next append. */
  #file: FileHandle | null = null;
  /** The end of the last complete append. */
  #length = 0;
  /** The header does not say yet that the file was closed at `#length`. */
  #isDirty = false;
  /** The version that was read, if the disk had no room for the lock. The first write takes the lock then. */
  #unlockedVersion: string | null = null;
  /** The running write has changed the file. */
  #isChanged = false;

  constructor(path: string, { salvage = false }: FileOptions) {
    this.name = path;
    this.#path = resolve(path);
    this.#salvage = salvage;
  }

  async read(): Promise<{ readonly records: readonly Uint8Array[]; readonly isWhole: boolean }> {
    try {
      // Two names of one file share a lock, and a snapshot must not replace a symbolic link.
      this.#path = resolveLinks(this.#path);
      try {
        this.#lock = await FileLock.acquire(this.#path);
      } catch (error) {
        if (!isDiskFull(error) || !existsSync(this.#path)) throw error;
        this.#unlockedVersion = versionOf(this.#path);
      }
      watchExit(this.#exit);
      if (!existsSync(this.#path)) return { records: [], isWhole: true };
      const bytes = await readFile(this.#path);
      const { records, status, problem } = parseFile(bytes);
      if (status === 'damaged' && !this.#salvage) throw this.#damageError(problem);
      if (problem !== undefined) {
        const copy = await keepDamaged(this.#path, bytes);
        logError(new LightconeError('LC_FILE', `${this.#path} was opened without its end (${problem}); the original is kept as ${copy}`));
      }
      this.#length = bytes.length;
      // After a takeover the old holder may still have the file open. Rewriting it leaves that holder an unlinked file.
      if (status === 'whole' && this.#lock?.wasTakenOver !== true) this.#file = await open(this.#path, 'r+');
      return { records, isWhole: this.#file !== null };
    } catch (error) {
      throw storageError(`${this.#path} cannot be ${isDiskFull(error) ? 'opened on a full disk' : 'read'}`, error);
    }
  }

  #damageError(problem: string | undefined): LightconeError {
    const advice = 'restore it from a copy, or open it with { salvage: true }';
    return new LightconeError('LC_FILE', `${this.#path} is not a replica of this version, or is damaged (${problem}): ${advice}`, {
      path: this.#path,
    });
  }

  append(records: readonly Uint8Array[]): Promise<void> {
    return this.#write(async () => {
      const file = this.#file;
      if (file === null) {
        const earlier = existsSync(this.#path) ? parseFile(await readFile(this.#path)).records : [];
        return await this.#rewrite([...earlier, ...records]);
      }
      const bytes = Buffer.concat(records.map(frame));
      const start = this.#length;
      this.#isChanged = true;
      await writeAt(file, bytes, start).catch(async (error: unknown) => {
        await file.truncate(start);
        this.#isChanged = false;
        throw error;
      });
      await file.datasync();
      // Written after the sync, the header never claims more than is on disk. The next sync makes it durable.
      this.#length += bytes.length;
      this.#isDirty = true;
      writeSync(file.fd, header(this.#length, start), 0, HEADER, 0);
    });
  }

  replace(record: Uint8Array): Promise<void> {
    return this.#write(() => this.#rewrite([record]));
  }

  async #rewrite(records: readonly Uint8Array[]): Promise<void> {
    const frames = records.map(frame);
    const length = frames.reduce((sum, bytes) => sum + bytes.length, HEADER);
    await replaceFile(this.#path, `${this.#path}.new`, Buffer.concat([header(length, length), ...frames]), {
      directorySync: 'required',
      beforeRename: async () => {
        await this.#closeFile();
        this.#lock?.check();
      },
      afterRename: () => {
        this.#isChanged = true;
      },
    });
    this.#file = await open(this.#path, 'r+');
    this.#length = length;
  }

  async #write(work: () => Promise<void>): Promise<void> {
    this.#isChanged = false;
    try {
      const lock = this.#lock ?? (await this.#lockLate());
      lock.check();
      await work();
      lock.check();
    } catch (error) {
      if (isDiskFull(error) && !this.#isChanged) throw storageError(`${this.#path} cannot be written`, error, { isUnchanged: true });
      await this.#closeFile().catch(() => {});
      throw storageError(`${this.#path} cannot be written`, error);
    }
  }

  async #lockLate(): Promise<FileLock> {
    if (this.#unlockedVersion === null)
      throw new LightconeError('LC_CLOSED', `${this.#path} is not open, and nothing was written: open it again`);
    const lock = await FileLock.acquire(this.#path);
    if (versionOf(this.#path) !== this.#unlockedVersion) {
      lock.release();
      throw new LightconeError('LC_FILE', `${this.#path} was written by another process: close the replica and open it again`);
    }
    this.#lock = lock;
    if (lock.wasTakenOver) await this.#closeFile();
    return lock;
  }

  async close(): Promise<void> {
    this.#unlockedVersion = null;
    try {
      this.#markClosed();
      await this.#closeFile();
    } catch (error) {
      throw storageError(`${this.#path} cannot be closed`, error);
    } finally {
      this.#unlock();
    }
  }

  #markClosed(): void {
    if (this.#file !== null && this.#isDirty && this.#lock?.isHeld === true)
      writeSync(this.#file.fd, header(this.#length, this.#length), 0, HEADER, 0);
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    this.#isDirty = false;
    await file?.close();
  }

  #unlock(): void {
    const lock = this.#lock;
    this.#lock = null;
    atExit.delete(this.#exit);
    lock?.release();
  }

  /** The process ends: nothing can wait any more. */
  readonly #exit = (): void => {
    try {
      this.#markClosed();
      this.#unlock();
    } catch (error) {
      logError(storageError(`${this.#path} cannot be closed`, error));
    }
  };
}

/** For `SavedReplica.open`, in Node.js. */
export const fileStorage = (path: string, options: FileOptions = {}): Storage => {
  checkFields('fileStorage', options, FILE_FIELDS);
  return new FileStorage(path, options);
};
