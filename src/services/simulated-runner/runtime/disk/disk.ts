/**
 * The disk of a simulated node: a private folder of the host, below which each path stands as the node knows it. Files of
 * the host can be read through it, and never change. Each change is kept together with its way back until an fsync makes it
 * last; a power cut goes that way. As on ext4, the next fsync of anything makes all names last that were given before it,
 * and what a file holds lasts by an fsync of its own.
 */
import {
  closeSync,
  copyFileSync,
  existsSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { MACHINE_PATHS } from '../../../definition/index.ts';
import { refuse } from '../process/life.ts';

/** Where a service may keep its files; all are empty at first. The host has no such folders. */
export const DATA_FOLDER = '/lightcone/data';
export const TEMPORARY_FOLDER = '/lightcone/tmp';
/** Where it looks for its user's settings. */
export const HOME_FOLDER = '/lightcone/home';

/** One write that an fsync has not made last: the size of the file before it, and what stood in its place. */
interface Overwritten {
  readonly size: number;
  readonly at: number;
  readonly old: Uint8Array;
  /** An fsync that has begun covers it: it is not extended any more. */
  covered: boolean;
}

/** A file that is written below `node:fs`. It knows itself what of that lasts. */
export interface NativeFile {
  /** An event of the process is over. */
  settle(): void;
  /** The power is gone. `place`: where the host has the file. */
  restore(place: string): void;
}

/** What a node knows of a file, instead of what the host's file system would say. */
export interface Inode {
  readonly number: number;
  readonly bornMs: number;
  changedMs: number;
  modifiedMs: number;
  readMs: number;
  readonly overwritten: Overwritten[];
  native: NativeFile | null;
}

/** A change of names that no fsync has made last. */
interface Named {
  undo(): void;
  /** It lasts: there is no way back. */
  lasts?(): void;
}

/** All up to `last` are done with. */
function dropThrough<T>(list: T[], last: T | undefined): T[] {
  return last === undefined ? [] : list.splice(0, list.lastIndexOf(last) + 1);
}

function rootOf(path: string): string {
  const end = path.indexOf('/', 1);
  return path.slice(1, end < 0 ? undefined : end);
}

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;

/** May something of that name be renamed to `target`, which is there? If not, the host says why. */
const replaces = (path: string, target: string): boolean =>
  isFile(path) ? isFile(target) : existsSync(path) && existsSync(target) && !isFile(target) && readdirSync(target).length === 0;

export class Disk {
  /** What it has on the host. */
  readonly folder: string;
  /** How many faults have filled it. */
  full = 0;
  /** Of a setup, which has no crashes to survive: it may change its own copy of a file that it has read from the host. */
  replacesHostFiles = false;
  /** Each closes what one process has open. */
  readonly processes = new Set<() => void>();
  /** Those that the process has open. */
  readonly natives = new Set<NativeFile>();
  readonly #removed: string;
  readonly #names: Named[] = [];
  readonly #inodes = new Map<number, Inode>();
  /** Files of the host that this node has removed. */
  readonly #hidden = new Set<string>();
  /** The top-level folders below which a file may be hidden. */
  readonly #hiddenRoots = new Set(MACHINE_PATHS.map(rootOf));
  /** Files of the host that this node has read. */
  readonly #read = new Set<string>();
  /** The top-level folders below which the node may have files of its own. Elsewhere `find` need not ask the host. */
  readonly #ownRoots = new Set<string>();
  #count = 0;

  constructor(folder: string) {
    this.folder = join(folder, 'files');
    this.#removed = join(folder, 'removed');
    this.#format();
  }

  #format(): void {
    for (const path of MACHINE_PATHS) this.#hidden.add(path);
    for (const path of [this.#removed, this.own(DATA_FOLDER), this.own(TEMPORARY_FOLDER), this.own(HOME_FOLDER)])
      mkdirSync(path, { recursive: true });
  }

  /** Where the host has the node's own version of `path`. */
  own(path: string): string {
    this.#ownRoots.add(rootOf(path));
    return this.folder + path;
  }

  #isHidden(path: string): boolean {
    if (!this.#hiddenRoots.has(rootOf(path))) return false;
    for (let at = path; ; at = dirname(at)) {
      if (this.#hidden.has(at)) return true;
      if (at === dirname(at)) return false;
    }
  }

  #onHost(path: string): boolean {
    return !this.#isHidden(path) && existsSync(path);
  }

  /** Where the host has what the node finds at `path`. */
  find(path: string): string {
    const own = this.folder + path;
    const mayBeOwn = path === '/' || this.#ownRoots.has(rootOf(path));
    return (mayBeOwn && existsSync(own)) || this.#isHidden(path) ? own : path;
  }

  /** The same for what is about to be read. */
  read(path: string): string {
    const found = this.find(path);
    if (found === path) this.#read.add(path);
    return found;
  }

  /** What a run leaves on the host's disk is not there for the next one, so nothing may be kept in a file of the host. */
  #refuseOld(path: string): void {
    if (this.#read.has(path) && !this.replacesHostFiles)
      throw refuse(
        'a program',
        `${path} from before the run, and changes it`,
        `move that file away, or keep data in the folder DATA_DIR (${DATA_FOLDER})`,
      );
  }

  /** The own version of what is about to change or to be made; `afresh`: without what the host has there. */
  change(path: string, afresh = false): string {
    const own = this.own(path);
    if (existsSync(own)) return own;
    let parent = dirname(path);
    while (!existsSync(this.own(parent)) && !this.#onHost(parent)) parent = dirname(parent);
    mkdirSync(this.own(parent), { recursive: true });
    if (!this.#onHost(path)) return own;
    if (isFile(path)) {
      this.#refuseOld(path);
      if (!afresh) copyFileSync(path, own);
    } else mkdirSync(own);
    return own;
  }

  /** The names in a folder, with their types as libuv counts them, in a fixed order. */
  list(path: string, read: (folder: string) => readonly [names: readonly string[], types: readonly number[]]): [string, number][] {
    const found = new Map<string, number>();
    const own = this.folder + path;
    if (this.#onHost(path)) {
      const [names, types] = read(path);
      for (const [i, name] of names.entries()) if (!this.#hidden.has(join(path, name))) found.set(name, types[i] as number);
      if (!existsSync(own)) return [...found];
    }
    const [names, types] = read(own);
    for (const [i, name] of names.entries()) found.set(name, types[i] as number);
    return [...found].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  // Names.

  /** `path` is new. */
  created(path: string): void {
    this.#names.push({ undo: () => rmSync(this.own(path), { recursive: true, force: true }) });
  }

  remove(path: string): void {
    const own = this.own(path);
    if (existsSync(own)) {
      const kept = join(this.#removed, String(++this.#count));
      const { ino } = statSync(own);
      renameSync(own, kept);
      this.#names.push({
        undo: () => renameSync(kept, own),
        lasts: () => {
          rmSync(kept, { recursive: true });
          this.#inodes.delete(ino);
        },
      });
    }
    if (!this.#onHost(path)) return;
    this.#hidden.add(path);
    this.#hiddenRoots.add(rootOf(path));
    this.#names.push({ undo: () => void this.#hidden.delete(path) });
  }

  rename(path: string, to: string): void {
    if (path === to) return;
    const [from, target] = [this.change(path), this.change(to)];
    if (replaces(from, target)) this.remove(to);
    renameSync(from, target);
    this.#names.push({ undo: () => renameSync(target, from) });
    if (this.#onHost(path)) this.remove(path);
  }

  // What files hold.

  /** `isNew`: the host may give the number of a file that is gone to another one. */
  inode(hostNumber: number, nowMs: number, isNew = false): Inode {
    const known = this.#inodes.get(hostNumber);
    if (known !== undefined && !isNew) return known;
    const times = { bornMs: nowMs, changedMs: nowMs, modifiedMs: nowMs, readMs: nowMs };
    const inode: Inode = { number: ++this.#count, ...times, overwritten: [], native: null };
    this.#inodes.set(hostNumber, inode);
    return inode;
  }

  /** The bytes from `at` to `end` of an open file are about to be replaced or cut off. */
  overwrite({ overwritten }: Inode, fd: number, size: number, at: number, end: number): void {
    const old = new Uint8Array(Math.max(0, Math.min(end, size) - at));
    const last = overwritten.at(-1);
    // A file that only grows goes back to one size.
    if (old.length === 0 && last !== undefined && !last.covered && last.old.length === 0) return;
    if (old.length > 0) readSync(fd, old, 0, old.length, at);
    overwritten.push({ size, at, old, covered: false });
  }

  /** An fsync of a file begins, or of something else (null); call what it returns when it ends. */
  sync(inode: Inode | null): () => void {
    const { overwritten = [] } = inode ?? {};
    const name = this.#names.at(-1);
    const write = overwritten.at(-1);
    if (write !== undefined) write.covered = true;
    return () => {
      for (const { lasts } of dropThrough(this.#names, name)) lasts?.();
      dropThrough(overwritten, write);
    };
  }

  /** What `undo` takes back lasts by the next fsync of anything. */
  changed(undo: () => void): void {
    this.#names.push({ undo });
  }

  /** After each event of its process. */
  settle(): void {
    for (const file of this.natives) file.settle();
  }

  // What is done to it.

  /** Its processes are dead. */
  close(): void {
    for (const closeAll of this.processes) closeAll();
    this.processes.clear();
  }

  losePower(): void {
    this.close();
    for (const { undo } of this.#names.splice(0).reverse()) undo();
    if ([...this.#inodes.values()].every(({ overwritten, native }) => overwritten.length === 0 && native === null)) return;
    for (const name of readdirSync(this.folder, { recursive: true, encoding: 'utf8' })) {
      const path = join(this.folder, name);
      // A database takes files with it.
      const inode = this.#inodes.get(statSync(path, { throwIfNoEntry: false })?.ino ?? 0);
      inode?.native?.restore(path);
      if (inode === undefined || inode.overwritten.length === 0) continue;
      const fd = openSync(path, 'r+');
      for (const { size, at, old } of inode.overwritten.splice(0).reverse()) {
        ftruncateSync(fd, size);
        if (old.length > 0) writeSync(fd, old, 0, old.length, at);
      }
      closeSync(fd);
    }
  }

  /** A new disk takes its place. */
  lose(): void {
    this.close();
    for (const path of [this.folder, this.#removed]) rmSync(path, { recursive: true, force: true });
    for (const known of [this.#inodes, this.#hidden, this.#read]) known.clear();
    this.#names.length = 0;
    this.#format();
  }
}
