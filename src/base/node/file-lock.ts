/**
 * A lock file that keeps a second process or thread away from a replica's file. Node.js has no `flock`, and a pid proves nothing:
 * it is reused, shared by worker threads, and 1 in every container. So the lock names an open file descriptor of its holder, which
 * Linux lets us check in /proc. Where that is impossible (another container or machine, another system), the holder's heartbeat
 * decides. A holder that stalls may lose the lock, so it calls `check` around each write.
 */
import { randomUUID } from 'node:crypto';
import {
  type BigIntStats,
  closeSync,
  fstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  unlinkSync,
  write,
  writeSync,
} from 'node:fs';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, resolve, sep } from 'node:path';
import { LightconeError } from '../core/index.ts';

const HEARTBEAT_MS = 1000;
const POLL_MS = 100;
/** A lock that has not changed after this many polls is stale. They are counted, so the wall clock does not matter. */
const STALE_POLLS = 50;

interface Holder {
  readonly token: string;
  readonly pid: number;
  readonly fd: number;
  /** Processes with the same scope see each other's pids. */
  readonly scope: string;
}

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Null if the file does not exist. */
function readLock(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return null;
    throw error;
  }
}

/** Not `rmSync`, whose error for a read-only disk has no code in Node.js 24. */
function removeLock(path: string): void {
  try {
    unlinkSync(path);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
  }
}

function pidScope(): { readonly scope: string; readonly hasProc: boolean } {
  try {
    const scope = `${readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()} ${readlinkSync('/proc/self/ns/pid')}`;
    // A process may see the /proc of another pid namespace.
    return { scope, hasProc: readlinkSync('/proc/self') === String(process.pid) };
  } catch {
    return { scope: hostname(), hasProc: false };
  }
}

export function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}

/** Whether a process has the file open, under one of these descriptors or under any. Null if that cannot be found out. */
function hasOpen(pid: number, path: string, descriptors?: readonly number[]): boolean | null {
  try {
    const file = statSync(path, { bigint: true, throwIfNoEntry: false });
    if (file === undefined) return false;
    const isFile = (open: BigIntStats | undefined): boolean => open?.ino === file.ino && open.dev === file.dev;
    // Threads share their descriptors.
    if (pid === process.pid && descriptors !== undefined) return descriptors.some((fd) => isFile(fstatSync(fd, { bigint: true })));
    if (!pidScope().hasProc) return null;
    readlinkSync(`/proc/${pid}/cwd`); // Throws if the process is hidden from this user.
    return (descriptors ?? readdirSync(`/proc/${pid}/fd`)).some((fd) =>
      isFile(statSync(`/proc/${pid}/fd/${fd}`, { bigint: true, throwIfNoEntry: false })),
    );
  } catch (error) {
    return codeOf(error) === 'EBADF' ? false : null;
  }
}

function parseHolder(text: string): Holder | null {
  try {
    const holder = JSON.parse(text) as Holder;
    return Number.isSafeInteger(holder.pid) && holder.pid > 0 ? holder : null;
  } catch {
    return null;
  }
}

/** Work that yields whenever it has to wait for POLL_MS. So it can be run with or without blocking. */
type Polling<T> = Generator<void, T, void>;

function* changesWithin(path: string, text: string, polls: number): Polling<boolean> {
  for (let i = 0; i < polls; i++) {
    yield;
    if (readLock(path) !== text) return true;
  }
  return false;
}

/** The pid of the live holder of a lock with this content, or null if there is none. */
function* liveHolder(dataPath: string, lockPath: string, text: string): Polling<number | null> {
  // Earlier releases wrote only the pid, and kept the data file open.
  if (/^[1-9]\d*$/.test(text)) {
    const pid = Number(text);
    return isAlive(pid) && (hasOpen(pid, dataPath) ?? pid !== process.pid) ? pid : null;
  }
  const holder = parseHolder(text);
  if (holder === null) {
    // Its creator may be about to write it.
    yield* changesWithin(lockPath, text, 1);
    return null;
  }
  if (holder.scope === pidScope().scope) {
    const isOpen = isAlive(holder.pid) && hasOpen(holder.pid, lockPath, [holder.fd]);
    if (isOpen !== null) return isOpen ? holder.pid : null;
  }
  const isBeating = (yield* changesWithin(lockPath, text, STALE_POLLS)) && readLock(lockPath)?.includes(holder.token) === true;
  return isBeating ? holder.pid : null;
}

/** The locks of this thread that guard a whole folder, by that folder. */
const folderLocks = new Map<string, FileLock>();

/** Throws LC_FILE if `path` is in a folder whose lock this thread has lost, as after a freeze. */
export function checkFolderLock(path: string): void {
  for (const [folder, lock] of folderLocks)
    if (resolve(path).startsWith(folder + sep)) lock.check('this process stops, and leaves the folder to that one');
}

export class FileLock {
  /** A stale lock was removed to get this one. */
  readonly wasTakenOver: boolean;
  readonly #dataPath: string;
  readonly #path: string;
  readonly #holder: Holder;
  readonly #heartbeat: ReturnType<typeof setInterval>;
  readonly #inode: bigint;
  #beats = 0;
  #isWriting = false;
  #isReleased = false;

  private constructor(dataPath: string, path: string, wasTakenOver: boolean, inBackground: boolean) {
    this.wasTakenOver = wasTakenOver;
    this.#dataPath = dataPath;
    this.#path = path;
    this.#holder = { token: randomUUID(), pid: process.pid, fd: openSync(path, 'wx'), scope: pidScope().scope };
    try {
      this.#inode = fstatSync(this.#holder.fd, { bigint: true }).ino;
      this.#beat();
    } catch (error) {
      closeSync(this.#holder.fd);
      removeLock(path);
      throw error;
    }
    this.#heartbeat = setInterval(() => {
      // A test's fake timers can keep `release` from clearing this interval, and the descriptor may be another file's by now.
      if (this.#isReleased) return;
      try {
        if (inBackground) this.#beatInBackground();
        else this.#beat();
      } catch {
        // The next beat tries again. If the lock is taken over meanwhile, `check` reports it.
      }
    }, HEARTBEAT_MS).unref();
  }

  /** Throws LC_FILE if the file is open elsewhere. A stale lock is taken over. `inBackground`: heartbeats never block. */
  static async acquire(dataPath: string, { inBackground = false } = {}): Promise<FileLock> {
    const polling = FileLock.#acquire(dataPath, inBackground);
    for (let step = polling.next(); ; step = polling.next()) {
      if (step.done) return step.value;
      await sleep(POLL_MS);
    }
  }

  /** Like `acquire`. It blocks for some seconds where only the holder's heartbeat can decide. */
  static acquireSync(dataPath: string): FileLock {
    const polling = FileLock.#acquire(dataPath, false);
    for (let step = polling.next(); ; step = polling.next()) {
      if (step.done) return step.value;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
    }
  }

  static *#acquire(dataPath: string, inBackground: boolean): Polling<FileLock> {
    const path = `${dataPath}.lock`;
    for (let isRetry = false; ; isRetry = true) {
      try {
        return new FileLock(dataPath, path, isRetry, inBackground);
      } catch (error) {
        if (codeOf(error) !== 'EEXIST') throw error;
      }
      const text = readLock(path);
      const pid = text === null ? null : yield* liveHolder(dataPath, path, text);
      if (pid !== null)
        throw new LightconeError('LC_FILE', `${dataPath} is open in process ${pid}: a replica has one process at a time`, {
          path: dataPath,
          pid,
        });
      if (readLock(path) === text) removeLock(path);
    }
  }

  /** Until the release, `checkFolderLock` checks this lock for every file in its folder. */
  guardFolder(): this {
    folderLocks.set(dirname(resolve(this.#path)), this);
    return this;
  }

  get isHeld(): boolean {
    return readLock(this.#path)?.includes(this.#holder.token) === true;
  }

  /** Like `isHeld` until the release, and cheap enough for every write. The open descriptor keeps the inode from being reused. */
  get isInPlace(): boolean {
    return statSync(this.#path, { bigint: true, throwIfNoEntry: false })?.ino === this.#inode;
  }

  /** Whether the lock was certainly removed or taken over. It does not block, and an error of the disk proves nothing. */
  isLost(): Promise<boolean> {
    return readFile(this.#path, 'utf8').then(
      (text) => !text.includes(this.#holder.token),
      (error) => codeOf(error) === 'ENOENT',
    );
  }

  /** Throws LC_FILE if the lock was removed or taken over. */
  check(advice = 'close the replica and open it again'): void {
    if (!this.isHeld)
      throw new LightconeError('LC_FILE', `${this.#path} was removed, or taken over by another process: ${advice}`, {
        path: this.#dataPath,
      });
  }

  release(): void {
    if (this.#isReleased) return;
    clearInterval(this.#heartbeat);
    this.#isReleased = true;
    for (const [folder, lock] of folderLocks) if (lock === this) folderLocks.delete(folder);
    // A write under way must not meet a descriptor that was reused.
    if (!this.#isWriting) this.#close();
    try {
      if (this.isHeld) removeLock(this.#path);
    } catch {
      // The disk is broken or has become read-only. The lock is stale from now on, and the caller has its own error to report.
    }
  }

  #close(): void {
    try {
      closeSync(this.#holder.fd);
    } catch {
      // It reports a heartbeat that failed, and frees the descriptor all the same.
    }
  }

  /** The text never gets shorter, so it overwrites the last one completely. */
  #nextText(): string {
    return JSON.stringify({ ...this.#holder, beats: this.#beats++ });
  }

  #beat(): void {
    writeSync(this.#holder.fd, this.#nextText(), 0);
  }

  /** Even a write to the page cache can wait for the file system's journal. */
  #beatInBackground(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    write(this.#holder.fd, this.#nextText(), 0, () => {
      this.#isWriting = false;
      if (this.#isReleased) this.#close();
    });
  }
}
