/**
 * The previous releases in the user's cache folder. Builds record their own path, so a release is made in its final folder, and a
 * link named after its key then publishes it in one step. A folder that no link names is unfinished, and is never read.
 */
import { createHash } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { attempt } from '../../../../base/node/attempt.ts';
import { cacheFolder, temporaryCacheFolder } from '../../../../base/node/cache-folder.ts';
import { isAlive } from '../../../../base/node/file-lock.ts';
import { namesIn } from '../../../../base/node/optional-files.ts';
import { unlogged } from '../../runtime/cache/results.ts';
import { isInPackages } from './paths.ts';

export const KEPT_RELEASES = 6;
const UNUSED_AFTER_MS = 30 * 86_400_000;
/** The processes of another machine or container cannot be seen. They count as running for this long. */
const FOREIGN_USER_MS = 86_400_000;
/** A folder that has just been created names no user yet. */
const NEW_FOLDER_MS = 60_000;
const LONGEST_WAIT_MS = 900_000;
const POLL_MS = 200;
const ENOUGH_BYTES = 50e6;
const USERS = 'users';

export const hashOf = (inputs: unknown): string => createHash('sha256').update(JSON.stringify(inputs)).digest('hex').slice(0, 16);

/** Below `node_modules`, Node.js strips no types, and Lightcone takes the code for a package's. */
export function releasesFolder(): string {
  const usual = realpathSync(cacheFolder('releases'));
  return isInPackages(usual) ? realpathSync(temporaryCacheFolder('releases')) : usual;
}

const ageOf = (path: string): number => Date.now() - (lstatSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0);

/** The processes that use the folder. `pid` is null for one of another machine. Forgets those that have ended. */
function usersOf(folder: string): readonly { readonly pid: number | null }[] {
  return namesIn(join(folder, USERS)).flatMap((name) => {
    const [machine, pid] = name.split('-');
    const path = join(folder, USERS, name);
    const isLocal = machine === hashOf(hostname());
    if (isLocal ? isAlive(Number(pid)) : ageOf(path) < FOREIGN_USER_MS) return [{ pid: isLocal ? Number(pid) : null }];
    rmSync(path, { force: true });
    return [];
  });
}

function addUser(folder: string): void {
  mkdirSync(join(folder, USERS), { recursive: true });
  writeFileSync(join(folder, USERS, `${hashOf(hostname())}-${process.pid}`), '');
}

function targetOf(link: string): string | undefined {
  return attempt(() => readlinkSync(link));
}

/** Marks the release as used, so that it is not removed. */
function findRelease(cache: string, key: string): string | undefined {
  const link = join(cache, key);
  const name = targetOf(link);
  if (name === undefined) return undefined;
  const folder = join(cache, name);
  if (!existsSync(folder)) return void rmSync(link, { force: true });
  addUser(folder);
  // Another process may have begun to remove it.
  if (targetOf(link) !== name) return undefined;
  lutimesSync(link, new Date(), new Date());
  return folder;
}

/** The build of a killed process may still write to its folder. What is left is removed the next time. */
function removeFolder(folder: string): void {
  try {
    rmSync(folder, { recursive: true, force: true });
  } catch {
    // No link names the folder, so nothing reads it.
  }
}

/** Leaves room for one more release. */
function removeUnused(cache: string): void {
  const entries = readdirSync(cache, { withFileTypes: true });
  const links = entries.filter((entry) => entry.isSymbolicLink()).map(({ name }) => join(cache, name));
  for (const [rank, link] of links.toSorted((a, b) => ageOf(a) - ageOf(b)).entries()) {
    const isOld = rank >= KEPT_RELEASES - 1 || ageOf(link) > UNUSED_AFTER_MS;
    if (isOld && usersOf(link).length === 0) rmSync(link, { force: true });
  }
  for (const { name } of entries.filter((entry) => entry.isDirectory())) {
    const folder = join(cache, name);
    const isStarting = ageOf(folder) < NEW_FOLDER_MS && namesIn(folder).every((entry) => entry === USERS);
    if (isStarting || usersOf(folder).length > 0) continue;
    // Read only now: its maker may have published it and ended in the meantime.
    const isPublished = namesIn(cache).some((link) => targetOf(join(cache, link)) === name);
    if (!isPublished) removeFolder(folder);
  }
}

export interface CacheRequest {
  /** The keys under which the release may be. */
  readonly keys: readonly string[];
  /** Makes the release in this empty folder, and returns its key. */
  fill(folder: string): string;
  onWait(): void;
}

/** Waiting only saves work: if two processes make the same release, the first to publish it wins. */
function waitForOthers(cache: string, prefix: string, find: () => string | undefined, onWait: () => void): string | undefined {
  const isBeingMade = (): boolean =>
    namesIn(cache).some(
      (name) => name.startsWith(prefix) && usersOf(join(cache, name)).some(({ pid }) => pid !== null && pid !== process.pid),
    );
  for (let waitedMs = 0; waitedMs < LONGEST_WAIT_MS && isBeingMade(); waitedMs += POLL_MS) {
    const found = find();
    if (found !== undefined) return found;
    if (waitedMs === 10 * POLL_MS) onWait();
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  }
  return find();
}

/** An install or a copy that runs out of space may report any error. */
function explainFailure(error: unknown, cache: string): unknown {
  const { bavail, bsize } = statfsSync(cache);
  if (bavail * bsize >= ENOUGH_BYTES) return error;
  const message = `the disk of ${cache} has no room for the previous release: make room, or name another folder in XDG_CACHE_HOME`;
  return new LightconeError('LC_ENVIRONMENT', message, { path: cache }, error);
}

/** The folder of the release, which is made now if the cache lacks it. */
export function cachedRelease(request: CacheRequest): string {
  // Who else uses the folder, and whether it was there before, changes no result.
  return unlogged(() => findOrMakeRelease(request));
}

function findOrMakeRelease({ keys, fill, onWait }: CacheRequest): string {
  const cache = releasesFolder();
  const find = (): string | undefined => keys.reduce<string | undefined>((found, key) => found ?? findRelease(cache, key), undefined);
  const prefix = `${keys[0]}-`;
  const found = find() ?? waitForOthers(cache, prefix, find, onWait);
  if (found !== undefined) return found;
  const folder = mkdtempSync(join(cache, prefix));
  try {
    addUser(folder);
    removeUnused(cache);
    symlinkSync(basename(folder), join(cache, fill(folder)));
    return folder;
  } catch (error) {
    const failure = explainFailure(error, cache);
    removeFolder(folder);
    const ofOther = find();
    if (ofOther === undefined) throw failure;
    return ofOther;
  }
}
