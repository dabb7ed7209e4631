/** Keeps in the user's cache folder what takes seconds to make: the compiled C code, and an empty PostgreSQL cluster. */
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, renameSync, rmSync, statfsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { cacheFolder } from './cache-folder.ts';

const UNFINISHED = 'unfinished-';
const ABANDONED_AFTER_MS = 3_600_000;
/** An empty cluster of PostgreSQL takes about 30 MB. */
const ENOUGH_BYTES = 50e6;

export class CacheIsFull extends Error {}

function removeAbandoned(cache: string): void {
  for (const name of readdirSync(cache).filter((entry) => entry.startsWith(UNFINISHED))) {
    const changedMs = statSync(join(cache, name), { throwIfNoEntry: false })?.ctimeMs ?? Date.now();
    if (Date.now() - changedMs > ABANDONED_AFTER_MS) rmSync(join(cache, name), { recursive: true, force: true });
  }
}

/** A copy or a compiler that runs out of space may report any error. */
export function explainFailure(error: unknown, cache: string, freeBytes: number): unknown {
  if (freeBytes >= ENOUGH_BYTES) return error;
  const advice = `make room for ${ENOUGH_BYTES / 1e6} MB, or name another folder in XDG_CACHE_HOME`;
  return new CacheIsFull(`the disk of ${cache} has only ${Math.floor(freeBytes / 1e6)} MB free: ${advice}`, { cause: error });
}

/**
 * The folder that `fill` made for these inputs, now or earlier. It appears by one rename, so processes and threads need no lock:
 * each makes its own, and the first one wins.
 */
export function findOrFillFolder(name: string, inputs: readonly (string | Buffer)[], fill: (folder: string) => void): string {
  const hash = createHash('sha256');
  for (const input of inputs) hash.update(input).update('\0');
  const cache = cacheFolder('lockstep');
  const folder = join(cache, `${name}-${hash.digest('hex').slice(0, 16)}`);
  if (existsSync(folder)) return folder;
  removeAbandoned(cache);
  const draft = mkdtempSync(join(cache, UNFINISHED));
  try {
    fill(draft);
    renameSync(draft, folder);
  } catch (error) {
    const { bavail, bsize } = statfsSync(cache);
    if (!existsSync(folder)) throw explainFailure(error, cache, bavail * bsize);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return folder;
}
