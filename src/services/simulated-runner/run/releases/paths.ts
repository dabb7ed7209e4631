/** Translates the paths of the working tree into those of the previous release. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isFolder } from '../../../../base/node/optional-files.ts';
import type { PreviousRelease } from './release.ts';

export type Folders = PreviousRelease['folders'];

/** A folder is inside itself. */
export function isInside(folder: string, path: string): boolean {
  const way = relative(folder, path);
  return way !== '..' && !way.startsWith(`..${sep}`) && !isAbsolute(way);
}

/** The folder and all folders above it, the nearest first. */
export const ancestorsOf = (folder: string): readonly string[] =>
  dirname(folder) === folder ? [folder] : [folder, ...ancestorsOf(dirname(folder))];

export const isInPackages = (path: string): boolean => path.split(sep).includes('node_modules');

/** Resolves the links in the folders of a path, but not `node_modules` or links within it, which may lead out of the project. */
export function realPathOf(path: string): string {
  if (isFolder(path) && !isInPackages(path)) return realpathSync(path);
  return join(realPathOf(dirname(path)), basename(path));
}

/** The path that a field of the definition names. */
export const pathOf = (given: string | URL, base: URL): string =>
  realPathOf(String(given).startsWith('file:') ? fileURLToPath(given) : resolve(fileURLToPath(new URL('.', base)), String(given)));

/** A path outside the working tree stays, as does one that is in the previous release already. */
export function previousPathOf({ previous, current }: Folders, path: string): string {
  const isPrevious = isInside(current, previous) && isInside(previous, path);
  return isInside(current, path) && !isPrevious ? join(previous, relative(current, path)) : path;
}

/** The nearest folder with a `package.json` that holds this path, or undefined. */
export const packageFolderOf = (path: string): string | undefined =>
  ancestorsOf(path).find((folder) => !isInPackages(folder) && existsSync(join(folder, 'package.json')));
