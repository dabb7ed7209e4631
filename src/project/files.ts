/** Lists and reads the files of a project. A file that cannot be read says nothing. */
import { posix } from 'node:path';
import { entriesOf, isFile, namesIn, readText } from '../optional-files/index.ts';

const MAX_FILE_BYTES = 512 * 1024;
const MOST_SOURCE_FILES = 5000;
const NOT_SOURCE = /^\.|^(node_modules|dist|build|coverage|public|lightcone|tests?|__tests__|e2e)$/;

/** The names of the files in a folder, sorted. */
export const filesIn = (folder: string): readonly string[] => namesIn(folder).filter((name) => isFile(posix.join(folder, name)));

/** Empty if the file is absent, unreadable or too large to have been written by hand. */
export const textOfFile = (path: string): string => readText(path, MAX_FILE_BYTES) ?? '';

/** The files below a folder whose names match, by default JavaScript and TypeScript. Without tests and build output, nearest first. */
export function sourceFilesIn(root: string, wanted = /(?<!\.(test|spec|d))\.[cm]?[jt]s$/, skipped?: RegExp): readonly string[] {
  const [folders, files] = [[root], [] as string[]];
  for (const folder of folders) {
    if (files.length >= MOST_SOURCE_FILES) break;
    for (const entry of entriesOf(folder)) {
      const path = posix.join(folder, entry.name);
      if (entry.isDirectory() && !NOT_SOURCE.test(entry.name) && skipped?.test(entry.name) !== true) folders.push(path);
      else if (wanted.test(entry.name)) files.push(path);
    }
  }
  return files;
}
