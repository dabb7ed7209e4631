/** Lists and reads the files of a project. A file that cannot be read says nothing. */
import { existsSync } from 'node:fs';
import { posix, relative, resolve, sep } from 'node:path';
import { entriesOf, isFile, isReadable, namesIn, readSavedText } from '../../base/node/optional-files.ts';
import { foldersUpFrom } from '../definition/index.ts';

export const MAX_FILE_BYTES = 512 * 1024;
const MOST_SOURCE_FILES = 5000;
const NOT_SOURCE = /^\.|^(node_modules|dist|build|coverage|public|lightcone|tests?|__tests__|e2e)$/;
const OF_TOOLS =
  /^(node_modules|site-packages|__pycache__|\.(git|hg|svn|jj|lightcone|next|nx|turbo|angular|gradle|yarn|pnpm-store|\w*cache))$/;

/** Resolves `path` in `folder`, and returns it from the working directory. */
export const pathFrom = (folder: string, path: string): string => relative('.', resolve(folder, path)).replaceAll(sep, '/') || '.';

/** Adds the folders above, up to the root of the repository. */
export const withParentFolders = (folders: readonly string[]): readonly string[] => [
  ...new Set([...folders, ...folders.flatMap((folder) => foldersUpFrom(resolve(folder)))].map((folder) => pathFrom('.', folder))),
];

export const isReadableFile = (path: string): boolean => isFile(path) && isReadable(path);

/** The files and folders below `root`, nearest first. Links are not followed, and dependencies and caches are left out. */
export function* pathsBelow(root: string): Generator<string> {
  const folders = [root];
  for (const folder of folders)
    for (const entry of entriesOf(folder).filter(({ name }) => !OF_TOOLS.test(name))) {
      const path = posix.join(folder, entry.name);
      if (entry.isDirectory()) folders.push(path);
      yield path;
    }
}

/** What the readers of a project skip for lack of permission: below its folders, and among the files of their parents. */
export function findUnreadable(folders: readonly string[]): readonly string[] {
  const above = withParentFolders(folders).flatMap((folder) => filesIn(folder).map((name) => posix.join(folder, name)));
  const paths = [...[...new Set(folders)].flatMap((folder) => [...pathsBelow(folder)]), ...above];
  return [...new Set(paths.filter((path) => !isReadable(path) && existsSync(path)).map((path) => pathFrom('.', path)))];
}

/** The names of the files in a folder, sorted. */
export const filesIn = (folder: string): readonly string[] => namesIn(folder).filter((name) => isFile(posix.join(folder, name)));

/** Empty if the file is absent, unreadable or too large to have been written by hand. */
export const textOfFile = (path: string): string => readSavedText(path, MAX_FILE_BYTES) ?? '';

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
