/**
 * Saves the files that services have written, and puts them back. An overlay must not be changed from below while it is mounted,
 * so a restore writes to the same paths as the services do, and these can keep running. Paths are those of `ChangeTracker`.
 */

import {
  chmodSync,
  constants,
  copyFileSync,
  existsSync,
  lchownSync,
  mkdirSync,
  rmdirSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  unlinkSync,
  utimesSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { isLog, isWriteAheadLog } from './caches.ts';
import { bytesOf, ChangeTracker, type FileState, toBytePath } from './change-tracker.ts';
import type { Overlay } from './layer.ts';
import { isWithin } from './mount-table.ts';

/** `original` is before `setup`, `first` after `prepare`, and `checkpoint` the start of the current experiments. Kept states have numbers. */
export type SnapshotName = 'original' | 'after-setup' | 'first' | 'checkpoint' | `disk-${number}` | number;

export interface FileChange {
  readonly path: string;
  /** What the entry is now. Null if it was removed. */
  readonly kind: FileState['kind'] | null;
  readonly isNew: boolean;
  readonly version: string | null;
  readonly bytes?: number;
}

export interface RestoreOptions {
  /** These files stay as they are. */
  readonly spared: readonly string[];
  /** These files are not even made again if they were removed. */
  readonly excluded?: readonly string[];
  /** No process uses the sockets and pipes in these folders any more. Elsewhere only new pipes are removed. */
  readonly idleFolders: readonly string[];
  /** The restored snapshot does not replace the `checkpoint` snapshot. */
  readonly keepsCheckpoint?: boolean;
  /** `changesSince` has just read the files. */
  readonly followsComparison?: boolean;
}

type Snapshot = ReadonlyMap<string, FileState | null>;

interface Difference {
  readonly path: string;
  readonly now: FileState | null;
  readonly saved: FileState | null;
}

function withAncestors(paths: readonly string[]): ReadonlySet<string> {
  const all = new Set(paths);
  for (const path of all) all.add(dirname(path));
  return all;
}

export interface SavedEntry extends Pick<FileState, 'kind' | 'source'> {
  readonly stats: Pick<FileState['stats'], 'uid' | 'gid' | 'mode' | 'atimeNs' | 'mtimeNs'>;
}

export function writeEntry(path: string, { kind, source, stats }: SavedEntry, folderExists: boolean): void {
  const target = bytesOf(path);
  if (kind === 'link') symlinkSync(bytesOf(source as string), target);
  else if (kind === 'file') copyFileSync(bytesOf(source as string), target, constants.COPYFILE_FICLONE);
  else if (!folderExists) mkdirSync(target);
  attempt(() => lchownSync(target, Number(stats.uid), Number(stats.gid)));
  if (kind !== 'link') chmodSync(target, Number(stats.mode));
  if (kind === 'file') utimesSync(target, Number(stats.atimeNs) / 1e9, Number(stats.mtimeNs) / 1e9);
}

/** A file is rewritten in place, so that a process that has it open sees the old bytes again. That is impossible for a running program. */
function canStay({ now, saved }: Difference): boolean {
  if (now === null || now.kind !== saved?.kind) return false;
  return now.kind === 'folder' || (now.kind === 'file' && now.stats.nlink === 1n && (now.stats.mode & 0o300n) === 0o200n);
}

export class Snapshots {
  readonly #tracker: ChangeTracker;
  readonly #store: string;
  readonly #saved = new Map<SnapshotName, Snapshot>();
  /** For each snapshot, the sizes of the large logs, which are not copied. */
  readonly #logSizes = new WeakMap<Snapshot, ReadonlyMap<string, number>>();
  readonly #copied = new Set<FileState>();
  #copyCount = 0;

  /** `store` is a folder for the copies. */
  constructor(overlays: readonly Overlay[], store: string) {
    this.#tracker = new ChangeTracker(overlays);
    this.#store = toBytePath(store);
  }

  /** `mapped` are the files that processes can write through shared memory. Of the numbered snapshots, only `kept` stay. */
  save(names: readonly SnapshotName[], mapped: readonly string[] = [], kept?: readonly number[]): void {
    for (const name of this.#saved.keys()) if (typeof name === 'number' && kept?.includes(name) === false) this.#saved.delete(name);
    for (const path of mapped) this.#tracker.hashed.add(path);
    this.#tracker.scan();
    const states = new Map(this.#tracker.states);
    for (const [path, state] of states)
      if (state?.kind === 'file' && state.source === null && !this.#copy(path, state)) states.set(path, null);
    for (const name of names) this.#saved.set(name, states);
    this.#logSizes.set(states, this.#measureLargeLogs());
    const needed = new Set([...this.#saved.values()].flatMap((snapshot) => [...snapshot.values()]));
    for (const state of this.#copied) {
      if (needed.has(state)) continue;
      rmSync(bytesOf(state.source as string));
      this.#copied.delete(state);
    }
  }

  #measureLargeLogs(): ReadonlyMap<string, number> {
    const { ignored, hashed } = this.#tracker;
    // Skips write-ahead logs, and memory-mapped files, whose truncation crashes a process.
    const logs = [...ignored].filter((path) => isLog(path) && !isWriteAheadLog(path) && !hashed.has(path));
    return new Map(logs.map((path) => [path, attempt(() => statSync(bytesOf(path)).size) ?? 0]));
  }

  /** Cuts off what was appended since the snapshot, so that logs do not grow over all experiments. */
  #truncateLargeLogs(snapshot: Snapshot): void {
    for (const [path, size] of this.#measureLargeLogs()) {
      const saved = snapshot.has(path) ? snapshot.get(path) : this.#tracker.originalOf(path);
      const savedSize = this.#logSizes.get(snapshot)?.get(path) ?? Number(saved?.stats.size ?? 0);
      if (size > savedSize) attempt(() => truncateSync(bytesOf(path), savedSize));
    }
  }

  /** Returns false if a service has just removed the file. */
  #copy(path: string, state: FileState): boolean {
    const copy = join(this.#store, String(this.#copyCount++));
    try {
      copyFileSync(bytesOf(path), bytesOf(copy), constants.COPYFILE_FICLONE);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
      throw error;
    }
    state.source = copy;
    this.#copied.add(state);
    return true;
  }

  /** A folder comes before its contents. */
  #differencesFrom(name: SnapshotName, { spared, excluded = [], idleFolders }: RestoreOptions): readonly Difference[] {
    const tracker = this.#tracker;
    const snapshot: Snapshot = this.#saved.get(name) ?? new Map();
    const stateIn = (states: Snapshot, path: string): FileState | null =>
      states.has(path) ? (states.get(path) ?? null) : tracker.originalOf(path);
    const paths: string[] = [];
    for (const [path, state] of tracker.states) if (state !== snapshot.get(path) || state?.kind === 'special') paths.push(path);
    for (const path of snapshot.keys()) if (!tracker.states.has(path)) paths.push(path);
    const all = paths.map((path): Difference => {
      const saved = stateIn(snapshot, path);
      return { path, now: stateIn(tracker.states, path), saved: saved?.kind === 'special' ? null : saved };
    });
    const mayBeInUse = ({ path, now }: Difference): boolean => now?.kind === 'special' && (now.stats.isSocket() || snapshot.has(path));
    const inUse = all.filter(mayBeInUse).filter(({ path }) => !idleFolders.some((folder) => isWithin(path, folder)));
    const staying = withAncestors([...spared, ...tracker.ignored, ...inUse.map(({ path }) => path)]);
    const isIgnored = (path: string): boolean =>
      tracker.ignored.has(path) || excluded.includes(path) || (path !== '/' && isIgnored(dirname(path)));
    return all
      .filter(({ path, now, saved }) => now?.version !== saved?.version && (now === null || !staying.has(path)) && !isIgnored(path))
      .sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  changesSince(name: SnapshotName): readonly FileChange[] {
    this.#tracker.scan();
    return this.#differencesFrom(name, { spared: [], idleFolders: [] }).map(describe);
  }

  /** The files that have changed since the checkpoint, and the large logs, which no snapshot has. */
  listWrittenFiles(): readonly FileChange[] {
    const changed = this.changesSince('checkpoint').filter(({ kind }) => kind === 'file');
    const logs = [...this.#tracker.ignored].filter(isLog);
    return [...changed, ...logs.map((path): FileChange => ({ path, kind: 'file', isNew: false, version: null }))];
  }

  /** Makes the snapshot the checkpoint too. Returns the changes that it has undone. Throws if a running service interferes. */
  restore(name: SnapshotName, options: RestoreOptions): readonly FileChange[] {
    if (options.followsComparison !== true) this.#tracker.scan();
    const snapshot: Snapshot = this.#saved.get(name) ?? new Map();
    this.#truncateLargeLogs(snapshot);
    const differences = this.#differencesFrom(name, options);
    for (const difference of differences.toReversed()) {
      const { path, now } = difference;
      if (now !== null && !canStay(difference)) (now.kind === 'folder' ? rmdirSync : unlinkSync)(bytesOf(path));
    }
    for (const { path, now, saved } of differences) {
      // The user may have removed an original since.
      if (saved === null || (saved.kind === 'file' && !existsSync(bytesOf(saved.source as string)))) continue;
      writeEntry(path, saved, now?.kind === 'folder');
      this.#tracker.noteRestored(path, saved);
    }
    if (options.keepsCheckpoint !== true) this.#saved.set('checkpoint', snapshot);
    return differences.map(describe);
  }
}

function describe({ path, now, saved }: Difference): FileChange {
  return { path, kind: now?.kind ?? null, isNew: saved === null, version: now?.version ?? null, bytes: Number(now?.stats.size ?? 0) };
}
