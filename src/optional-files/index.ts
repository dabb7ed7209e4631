/** Reads files and folders that may be missing or forbidden. None of these functions throws. */
import { type Dirent, readdirSync, readFileSync, type Stats, statSync } from 'node:fs';

/** Follows links. */
export function statOf(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}

export const isFile = (path: string): boolean => statOf(path)?.isFile() === true;
export const isFolder = (path: string): boolean => statOf(path)?.isDirectory() === true;

/** Sorted by name. Empty for a folder that cannot be read. */
export function entriesOf(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch {
    return [];
  }
}

/** The same as names. It asks nothing about each entry, so an entry that vanishes meanwhile, as in `/proc`, does no harm. */
export function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}

/** Undefined for a file that cannot be read, or that has more than `maxBytes`. */
export function readText(path: string, maxBytes?: number): string | undefined {
  try {
    return maxBytes !== undefined && statSync(path).size > maxBytes ? undefined : readFileSync(path, 'utf8');
  } catch {
    return undefined;
  }
}
