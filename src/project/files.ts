/** Lists and reads the files of a project. A file that cannot be read says nothing. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';

const MAX_FILE_BYTES = 512 * 1024;
const MOST_SOURCE_FILES = 5000;
const NOT_SOURCE = /^\.|^(node_modules|dist|build|coverage|public|lightcone|tests?|__tests__|e2e)$/;

/** The names of the files in a folder, sorted. */
export function filesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder)
      .filter((name) => statSync(posix.join(folder, name), { throwIfNoEntry: false })?.isFile() === true)
      .toSorted();
  } catch {
    return [];
  }
}

/** Empty if the file is absent, unreadable or too large to have been written by hand. */
export function textOfFile(path: string): string {
  try {
    return statSync(path).size > MAX_FILE_BYTES ? '' : readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

/** The JavaScript and TypeScript files below a folder, without tests and build output, nearest first. */
export function sourceFilesIn(root: string): readonly string[] {
  const [folders, files] = [[root], [] as string[]];
  for (const folder of folders) {
    if (files.length >= MOST_SOURCE_FILES) break;
    try {
      for (const entry of readdirSync(folder, { withFileTypes: true })) {
        const path = posix.join(folder, entry.name);
        if (entry.isDirectory() && !NOT_SOURCE.test(entry.name)) folders.push(path);
        else if (/(?<!\.(test|spec|d))\.[cm]?[jt]s$/.test(entry.name)) files.push(path);
      }
    } catch {
      // The folder of a database container usually belongs to another user.
    }
  }
  return files;
}
