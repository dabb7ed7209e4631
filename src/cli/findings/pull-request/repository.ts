/** Paths as a code host knows them: from the root of the repository, with forward slashes. */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import type { Io } from '../../shell/verb.ts';

export const relativePath = (from: string, to: string): string => relative(from, to).replaceAll(sep, '/') || '.';

/** Null if the file is outside of the folder. */
export function pathWithin(folder: string, file: string): string | null {
  const path = relativePath(folder, file);
  return path.split('/')[0] === '..' || isAbsolute(path) ? null : path;
}

/** The folder and all its parents, nearest first. */
export function foldersUpFrom(start: string): readonly string[] {
  const folder = resolve(start);
  return dirname(folder) === folder ? [folder] : [folder, ...foldersUpFrom(dirname(folder))];
}

/** A job without git gets its files as an archive, which has no `.git`. */
export function repositoryRoot({ GITHUB_WORKSPACE: workspace }: Io['environment']): string {
  const checkout = foldersUpFrom('.').find((folder) => existsSync(join(folder, '.git')));
  return checkout ?? (workspace && pathWithin(workspace, '.') !== null ? workspace : resolve('.'));
}
