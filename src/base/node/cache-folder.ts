/** The user's cache folder. */
import { accessSync, constants, lstatSync, mkdirSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';

const WRITABLE_BY_OTHERS = 0o022;

/** Programs are run from the cache, so nobody else may be able to write to it. */
function createPrivateFolder(path: string): string {
  mkdirSync(path, { recursive: true, mode: 0o700 });
  accessSync(path, constants.W_OK);
  // A link is refused too: in a shared temporary folder, anybody may have made it.
  const { uid, mode } = lstatSync(path);
  if (uid !== process.getuid?.() || (mode & WRITABLE_BY_OTHERS) !== 0) throw new Error(`other users can write to ${path}`);
  return path;
}

export function temporaryCacheFolder(purpose: string): string {
  return createPrivateFolder(join(createPrivateFolder(join(tmpdir(), `lightcone-cache-${process.getuid?.()}`)), purpose));
}

/** Containers often run as a user without a home folder. */
export function cacheFolder(purpose: string): string {
  const { XDG_CACHE_HOME: chosen = '' } = process.env;
  try {
    return createPrivateFolder(join(isAbsolute(chosen) ? chosen : join(homedir(), '.cache'), 'lightcone', purpose));
  } catch {
    return temporaryCacheFolder(purpose);
  }
}
