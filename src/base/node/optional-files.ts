/** Reads files and folders that may be missing or forbidden. None of these functions throws. */
import { closeSync, type Dirent, opendirSync, openSync, readdirSync, readFileSync, type Stats, statSync } from 'node:fs';
import { attempt } from './attempt.ts';
import { decodeSavedText } from './saved-text.ts';

/** Follows links. */
export function statOf(path: string): Stats | undefined {
  return attempt(() => statSync(path, { throwIfNoEntry: false }));
}

export const isFile = (path: string): boolean => statOf(path)?.isFile() === true;
export const isFolder = (path: string): boolean => statOf(path)?.isDirectory() === true;

/** Sorted by name. Empty for a folder that cannot be read. */
export function entriesOf(folder: string): readonly Dirent[] {
  return attempt(() => readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1))) ?? [];
}

/** The same as names. It asks nothing about each entry, so an entry that vanishes meanwhile, as in `/proc`, does no harm. */
export function namesIn(folder: string): readonly string[] {
  return attempt(() => readdirSync(folder).sort()) ?? [];
}

/** Undefined for a file that cannot be read, or that has more than `maxBytes`. */
export function readText(path: string, maxBytes?: number): string | undefined {
  return attempt(() => (maxBytes !== undefined && statSync(path).size > maxBytes ? undefined : readFileSync(path, 'utf8')));
}

/** Like `readText`, for a file that a person has saved in any usual encoding. */
export function readSavedText(path: string, maxBytes: number): string | undefined {
  try {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= maxBytes ? decodeSavedText(readFileSync(path)) : undefined;
  } catch {
    return undefined;
  }
}

/** Whether this user may read the file, or list and enter the folder. */
export function isReadable(path: string): boolean {
  try {
    const stats = statSync(path);
    // Opening a pipe would disturb its writer.
    if (stats.isFile()) closeSync(openSync(path, 'r'));
    else if (stats.isDirectory()) opendirSync(`${path}/.`).closeSync();
    return true;
  } catch {
    return false;
  }
}

/** The files below a folder, and the folders that cannot be read, as paths from it. Hidden entries and `node_modules` are left out. */
export function leavesBelow(folder: string): readonly string[] {
  return namesIn(folder)
    .filter((name) => !name.startsWith('.') && name !== 'node_modules')
    .flatMap((name) => {
      const path = `${folder}/${name}`;
      return isFolder(path) && isReadable(path) ? leavesBelow(path).map((leaf) => `${name}/${leaf}`) : name;
    });
}
