/**
 * A member's folder, with one writer. Its lock may be taken from a process that is only frozen, and that process may be anywhere
 * between a check of the lock and a write. So each new holder puts the old one's writes out of reach: it deletes unfinished files,
 * whose names are unique to their holder, and replaces the open end of the log by a copy. The old holder checks the lock after each
 * sync, so whatever it has acknowledged is in that copy.
 */
import { randomInt } from 'node:crypto';
import { dirname, join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { FileLock } from '../../../base/node/file-lock.ts';
import { TEMPORARY, writeAtomically } from '../../../base/node/write-atomically.ts';
import { type Files, isDiskFull, type OpenFile, readWholeFile, systemFiles } from '../../real-time-host/index.ts';
import { describeDiskError } from './options.ts';
import { retryWithReserve } from './reserve.ts';

/** The segment that is being written, and the spare one after it. */
const OPEN_SEGMENTS = 2;

export async function lockMember(dir: string): Promise<FileLock> {
  try {
    return await FileLock.acquire(join(dir, 'member'), { inBackground: true });
  } catch (error) {
    if (!(error instanceof LightconeError)) throw error;
    const { pid } = error.data;
    throw new LightconeError('LC_FILE', `${dir} is in use by process ${pid}: stop it, or choose another folder`, { path: dir, pid });
  }
}

/** `check` throws once another process has the folder. */
function fenced(files: Files, check: () => void): Files {
  const suffix = `.${randomInt(2 ** 47).toString(36)}${TEMPORARY}`;
  const temporaries = new Map<string, string>();
  const guard = (file: OpenFile): OpenFile => ({
    ...file,
    async write(bytes, position) {
      check();
      await file.write(bytes, position);
    },
    async sync() {
      await file.sync();
      check();
    },
  });
  return {
    ...files,
    async open(path, mode) {
      if (mode === 'read') return await files.open(path, mode);
      check();
      if (path.endsWith(TEMPORARY)) temporaries.set(path, path.slice(0, -TEMPORARY.length) + suffix);
      return guard(await files.open(temporaries.get(path) ?? path, mode));
    },
    async rename(from, to) {
      check();
      await files.rename(temporaries.get(from) ?? from, to);
      temporaries.delete(from);
    },
    async remove(path) {
      const own = temporaries.get(path);
      if (!temporaries.delete(path)) check();
      await files.remove(own ?? path);
    },
  };
}

export type FolderFiles = Pick<MemberFolder, 'dir' | 'files'>;

export class MemberFolder {
  readonly dir: string;
  /** Its writes fail once another process has taken the folder. */
  readonly files: Files;
  #lock: FileLock | null;
  #isReleased = false;

  /** Creates the folder if it is missing. With `files`, for tests, it takes no lock. @throws LC_FILE if it is in use */
  static async take(dir: string, files?: Files): Promise<MemberFolder> {
    let folder: MemberFolder | undefined;
    try {
      await (files ?? systemFiles).makeDirectory(dir);
      if (files !== undefined) return new MemberFolder(dir, files, null);
      folder = new MemberFolder(dir, systemFiles, await retryWithReserve([dir], () => lockMember(dir)));
      await folder.#shutOutEarlierHolders();
      return folder;
    } catch (error) {
      folder?.release();
      throw describeDiskError(error, dir);
    }
  }

  private constructor(dir: string, files: Files, lock: FileLock | null) {
    this.dir = dir;
    this.#lock = lock;
    this.files = lock === null ? files : fenced(files, () => this.#check());
  }

  get isHeld(): boolean {
    return !this.#isReleased && (this.#lock?.isInPlace ?? true);
  }

  /** Unlike `isHeld`, it reads the lock, which makes a network file system ask its server. */
  async isLost(): Promise<boolean> {
    return (await this.#lock?.isLost()) ?? false;
  }

  get lostError(): LightconeError {
    return new LightconeError('LC_FILE', `${this.dir} was removed, or taken over by another process`, { path: this.dir });
  }

  /** Renames the folder, and returns its new path. Nothing is deleted. */
  async setAside(): Promise<string> {
    const path = `${this.dir}.old-${new Date(Date.now()).toISOString().replace(/\D/g, '').slice(0, 17)}`;
    await this.files.rename(this.dir, path);
    await systemFiles.syncDirectory(dirname(path));
    await systemFiles.remove(join(path, 'member.lock'));
    this.release();
    return path;
  }

  release(): void {
    this.#isReleased = true;
    this.#lock?.release();
    this.#lock = null;
  }

  #check(): void {
    if (!this.isHeld) throw this.lostError;
  }

  /** At every start, because the one that took the lock from a frozen process may have died before it got here. */
  async #shutOutEarlierHolders(): Promise<void> {
    const { dir, files } = this;
    const names = await files.list(dir);
    for (const folder of [dir, ...['log', 'snapshots'].filter((name) => names.includes(name)).map((name) => join(dir, name))])
      for (const name of await files.list(folder)) if (name.endsWith(TEMPORARY)) await files.remove(join(folder, name));
    const segments = names.includes('log') ? (await files.list(join(dir, 'log'))).filter((name) => name.endsWith('.log')) : [];
    for (const name of segments.sort().slice(-OPEN_SEGMENTS)) {
      const path = join(dir, 'log', name);
      const bytes = await readWholeFile(files, path);
      // A start must not need free space. The check before each write is then the only guard.
      await writeAtomically(files, path, (file) => file.write(bytes, 0)).catch((error) => {
        if (!isDiskFull(error)) throw error;
      });
    }
  }
}
