/** Lists and copies the files of a release. */
import { constants, copyFileSync, type Dirent, mkdirSync, readlinkSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { entriesOf, readText } from '../../../../base/node/optional-files.ts';
import { isInside } from './paths.ts';

export interface FoundFile {
  readonly path: string;
  readonly entry: Dirent;
}

/** Everything below the folder, parents first, without installed packages and git's own files. It follows no link. */
export function filesIn(folder: string): readonly FoundFile[] {
  return entriesOf(folder).flatMap((entry) => {
    if (entry.name === 'node_modules' || entry.name === '.git') return [];
    const path = join(folder, entry.name);
    return [{ path, entry }, ...(entry.isDirectory() ? filesIn(path) : [])];
  });
}

/** With Unix line ends. Undefined for a file that cannot be read. */
export const textOf = (path: string): string | undefined => readText(path)?.replace(/^\uFEFF|\r(?=\n)/g, '');

/** Never a hard link: a build that writes to the copy would change the original. */
export function copyFiles(from: string, to: string): void {
  const files = filesIn(from);
  mkdirSync(to, { recursive: true });
  for (const { path, entry } of files) {
    const target = join(to, relative(from, path));
    if (entry.isDirectory()) mkdirSync(target);
    else if (entry.isSymbolicLink()) symlinkSync(readlinkSync(path), target);
    else if (entry.isFile()) copyFileSync(path, target, constants.COPYFILE_FICLONE);
  }
}

/** After a tree has moved from `origin` to `tree`: absolute links into it move with it, and relative links out of it keep their target. */
export function repairLinks(tree: string, origin: string): void {
  for (const { path } of filesIn(tree).filter(({ entry }) => entry.isSymbolicLink())) {
    const written = readlinkSync(path);
    const target = resolve(origin, relative(tree, dirname(path)), written);
    if (isInside(origin, target) !== isAbsolute(written)) continue;
    rmSync(path);
    symlinkSync(isAbsolute(written) ? join(tree, relative(origin, target)) : target, path);
  }
}
