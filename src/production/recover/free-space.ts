/** Whether a file system has room for what is to be written. */
import { existsSync, statfsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { onDisk } from './saved-files.ts';

const existingParent = (path: string): string => (existsSync(path) ? path : existingParent(dirname(path)));
const megabytes = (bytes: number): string => `${(bytes / 2 ** 20).toLocaleString('en', { maximumFractionDigits: 1 })} MB`;

/** "about 40 MB in FOLDER, where 3 MB are free". Null: there is room. The folder need not exist yet. Throws LC_FILE. */
export function lackOfSpace(folder: string, neededBytes: number): string | null {
  const { bavail, bsize, blocks } = onDisk(folder, () => statfsSync(existingParent(resolve(folder))));
  // Some network file systems report no size at all.
  if (blocks === 0 || bavail * bsize >= neededBytes) return null;
  return `about ${megabytes(neededBytes)} in ${folder}, where ${megabytes(bavail * bsize)} are free`;
}
