/**
 * Copies of real files and folders, which an overlay shows in the place of the originals. They are needed where overlayfs cannot work
 * with the original: in a user namespace, it neither copies up an entry with another owner or group nor accepts a folder that contains mounts.
 */
import { execFileSync } from 'node:child_process';
import {
  accessSync,
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  lchownSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  type Stats,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { namesIn } from '../../../base/node/optional-files.ts';
import { usesUserNamespace } from '../fence/namespaces.ts';

/** The copies are in memory. */
const MOST_PROJECT_BYTES = 256 * 2 ** 20;
const MOST_OTHER_BYTES = 32 * 2 ** 20;
const LARGEST_OTHER_FILE = 2 ** 20;
const LARGEST_TREE = 32 * 2 ** 20;
const MOST_DATABASE_COPIES = 30;
const PAGE_BYTES = 4096;

export const entryAt = (path: string): Stats | undefined => attempt(() => lstatSync(path, { throwIfNoEntry: false }));
export const hasAccess = (path: string, mode: number): boolean => attempt(() => accessSync(path, mode) ?? true) === true;
export const isPipeOrSocket = (stats: Stats | undefined): boolean => stats !== undefined && (stats.isFIFO() || stats.isSocket());

/** Outside a user namespace a copy keeps the owner of its original, because a service may give up root. */
export function adoptOwner(copy: string, { uid, gid }: Stats): void {
  if (!usesUserNamespace()) attempt(() => lchownSync(copy, uid, gid));
  else attempt(() => lchownSync(copy, process.geteuid?.() ?? uid, process.getegid?.() ?? gid));
}

export class OwnedCopies {
  readonly #root: string;
  readonly #isOfProject: (path: string) => boolean;
  readonly #freeBytes = { project: MOST_PROJECT_BYTES, other: MOST_OTHER_BYTES };
  readonly #folders = new Set<string>();
  readonly #files = new Set<string>();

  /** The copy of a file has the file's own path below `root`. */
  constructor(root: string, isOfProject: (path: string) => boolean) {
    this.#root = root;
    this.#isOfProject = isOfProject;
  }

  hasFolder(path: string): boolean {
    return this.#folders.has(path);
  }

  /** Copies the folder and the folders above it, without their contents. */
  addFolder(path: string): void {
    if (this.#folders.has(path)) return;
    // A write through the copy of a link would reach a real folder.
    if (this.#files.has(path)) throw new Error(`${path} has just become a folder`);
    const stats = entryAt(path);
    if (path !== '/') this.addFolder(dirname(path));
    mkdirSync(this.#root + path, { recursive: true });
    chmodSync(this.#root + path, (stats?.mode ?? 0o755) | 0o700);
    if (stats !== undefined) adoptOwner(this.#root + path, stats);
    this.#folders.add(path);
  }

  /** A copied socket or pipe is not linked to the original. Returns false for a folder, a device, or an unreadable or oversized file. */
  addFile(path: string, stats: Stats, budget: 'project' | 'other' = this.#isOfProject(path) ? 'project' : 'other'): boolean {
    const copy = this.#root + path;
    if (this.#files.has(path)) return true;
    const fits = stats.size <= this.#freeBytes[budget] && (budget === 'project' || stats.size <= LARGEST_OTHER_FILE);
    if (!stats.isSymbolicLink() && !isPipeOrSocket(stats) && !(stats.isFile() && fits && hasAccess(path, constants.R_OK))) return false;
    this.addFolder(dirname(path));
    this.#freeBytes[budget] -= stats.size;
    attempt(() => {
      if (stats.isSymbolicLink()) symlinkSync(readlinkSync(path), copy);
      // Node.js has no mknod.
      else if (isPipeOrSocket(stats)) execFileSync('cp', ['-R', path, copy], { stdio: 'ignore' });
      else copyFileSync(path, copy);
      lutimesSync(copy, stats.atimeMs / 1000, stats.mtimeMs / 1000);
      adoptOwner(copy, stats);
      this.#files.add(path);
    });
    return this.#files.has(path);
  }

  /**
   * The developer's server may be writing to this SQLite database, so it is copied until it has stood still meanwhile. A missing journal
   * gets an empty file, which SQLite ignores, and which hides the later journals of that server.
   */
  addDatabase(path: string): void {
    const stats = entryAt(path);
    if (stats === undefined || !this.addFile(path, stats, 'project')) return;
    const stampNow = (): string => [entryAt(path)?.mtimeMs, entryAt(`${path}-wal`)?.mtimeMs].join();
    for (let copies = 0, stamp = ''; copies < MOST_DATABASE_COPIES && stamp !== stampNow(); copies++) {
      stamp = stampNow();
      for (const file of ['-wal', '-journal', '-shm', ''].map((ending) => path + ending)) {
        const copy = this.#root + file;
        attempt(() => writeFileSync(copy, attempt(() => readFileSync(file)) ?? ''));
        attempt(() => chmodSync(copy, stats.mode));
        adoptOwner(copy, stats);
        this.#files.add(file);
      }
    }
  }

  /** Copies a small folder with all that it contains. Returns false if the copy is not complete. */
  addTree(root: string): boolean {
    const entries: [string, Stats][] = [];
    const paths = [root];
    let bytes = 0;
    for (const path of paths) {
      const stats = entryAt(path);
      bytes += Math.max(PAGE_BYTES, stats?.size ?? 0);
      if (stats === undefined || bytes > LARGEST_TREE) return false;
      entries.push([path, stats]);
      for (const name of stats.isDirectory() ? namesIn(path) : []) paths.push(join(path, name));
    }
    for (const [path, stats] of entries) if (stats.isDirectory()) this.addFolder(path);
    return entries.every(([path, stats]) => stats.isDirectory() || this.addFile(path, stats));
  }

  /** Adds an empty file, on which the real file can be mounted. */
  addMountPoint(path: string): void {
    this.addFolder(dirname(path));
    if (!existsSync(this.#root + path)) writeFileSync(this.#root + path, '');
  }
}
