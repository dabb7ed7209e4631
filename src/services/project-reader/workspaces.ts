/** The packages of a project: the one in the working directory, and those of its npm, pnpm or yarn workspace. */

import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parse } from 'yaml';
import { attempt } from '../../base/node/attempt.ts';
import { entriesOf, isFolder } from '../../base/node/optional-files.ts';
import { pathFrom, textOfFile } from './files.ts';

export type Names = { readonly [name: string]: string };

interface Manifest {
  readonly name?: string;
  readonly main?: string;
  readonly scripts?: Names;
  readonly dependencies?: Names;
  readonly devDependencies?: Names;
  readonly workspaces?: readonly string[] | { readonly packages?: readonly string[] };
}

export interface Package extends Manifest {
  /** From the working directory, with forward slashes. */
  readonly folder: string;
}

export interface Workspace {
  /** The working directory if there is no workspace. */
  readonly root: string;
  readonly members: readonly Package[];
}

/** A file that is absent or damaged says nothing. */
function readData<T>(path: string, read: (text: string) => unknown): Partial<T> {
  return attempt(() => read(textOfFile(path)) as T | null) ?? {};
}

const fromHere = (path: string): string => pathFrom('.', path);

export const readPackage = (folder: string): Package => ({
  ...readData<Manifest>(join(folder, 'package.json'), JSON.parse),
  folder: fromHere(folder),
});

/** The folders that match the segments of a pattern with `*` and `**`. Node.js 20 has no `fs.glob`. */
function foldersAt(folder: string, [segment, ...rest]: readonly string[]): readonly string[] {
  if (!isFolder(folder)) return [];
  if (segment === undefined) return [join(folder)];
  if (!segment.includes('*')) return foldersAt(join(folder, segment), rest);
  const pattern = new RegExp(`^${segment.replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*')}$`);
  const children = entriesOf(folder)
    .filter((entry) => entry.isDirectory() && !/^\.|^node_modules$/.test(entry.name) && pattern.test(entry.name))
    .map(({ name }) => join(folder, name));
  if (segment !== '**') return children.flatMap((child) => foldersAt(child, rest));
  return [...foldersAt(folder, rest), ...children.flatMap((child) => foldersAt(child, [segment, ...rest]))];
}

function membersOf(root: string): readonly Package[] {
  const { workspaces } = readPackage(root);
  const ofPnpm = readData<{ readonly packages: unknown }>(join(root, 'pnpm-workspace.yaml'), parse).packages;
  const patterns = [ofPnpm, workspaces, (workspaces as { readonly packages?: unknown } | undefined)?.packages]
    .find(Array.isArray)
    ?.map(String);
  const found = (wanted: readonly string[]): readonly string[] => wanted.flatMap((pattern) => foldersAt(root, pattern.split('/')));
  const excluded = found(patterns?.flatMap((pattern) => (pattern.startsWith('!') ? [pattern.slice(1)] : [])) ?? []);
  return [...new Set(found(patterns?.filter((pattern) => !pattern.startsWith('!')) ?? []))]
    .filter((folder) => !excluded.includes(folder) && existsSync(join(folder, 'package.json')))
    .toSorted()
    .map(readPackage);
}

/** The workspace whose root or member the working directory is. */
export function findWorkspace(): Workspace {
  for (let root = resolve('.'); root !== dirname(root); root = dirname(root)) {
    const members = membersOf(root);
    if (root === resolve('.') ? members.length > 0 : members.some(({ folder }) => folder === '.')) return { root: fromHere(root), members };
  }
  return { root: '.', members: [] };
}

/** The member that a package manager means by `--workspace` or `--filter`: a name, with or without its scope, or a folder. */
export function findMember({ root, members }: Workspace, selector: string): Package | undefined {
  const wanted = selector.replace(/^\.\.\.|\.\.\.$/g, '');
  return members.find(({ name, folder }) => name === wanted || name?.endsWith(`/${wanted}`) || folder === fromHere(join(root, wanted)));
}

/** The package, and the members that it depends on directly or indirectly. */
export function withLocalDependencies({ members }: Workspace, first: Package): readonly Package[] {
  const found = [first];
  for (const { dependencies, devDependencies } of found)
    for (const member of members)
      if (
        Object.hasOwn({ ...dependencies, ...devDependencies }, member.name ?? '') &&
        found.every(({ folder }) => folder !== member.folder)
      )
        found.push(member);
  return found;
}

/** The nearest package that holds a file. */
export function packageOf(file: string): Package {
  for (let folder = dirname(resolve(file)); folder !== dirname(folder) && folder !== resolve('.'); folder = dirname(folder))
    if (existsSync(join(folder, 'package.json')) && !/node_modules|\.next/.test(fromHere(folder))) return readPackage(folder);
  return readPackage('.');
}

export const uses = ({ dependencies, devDependencies }: Package, name: string): boolean =>
  Object.hasOwn({ ...dependencies, ...devDependencies }, name);
