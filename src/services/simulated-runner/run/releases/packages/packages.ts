/** The packages of a project: their manifests, the folder in which they are installed, and its package manager. */
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { parseJson } from '../../../../../base/core/index.ts';
import { isFolder } from '../../../../../base/node/optional-files.ts';
import { filesIn, textOf } from '../files.ts';
import { ancestorsOf, isInPackages, isInside } from '../paths.ts';

type Ranges = { readonly [name: string]: string };

export interface Manifest {
  readonly name?: string;
  readonly scripts?: Ranges;
  readonly packageManager?: string;
  readonly dependencies?: Ranges;
  readonly devDependencies?: Ranges;
  readonly optionalDependencies?: Ranges;
  readonly peerDependencies?: Ranges;
  readonly [field: string]: unknown;
}

/** Empty for a file that is missing or is no JSON object. */
export const jsonOf = <T extends object>(path: string): Partial<T> => ({ ...(parseJson(textOf(path) ?? '') as T) });

export const manifestOf = (folder: string): Manifest => jsonOf<Manifest>(join(folder, 'package.json'));

export const dependenciesOf = (manifest: Manifest): Ranges => ({
  ...manifest.peerDependencies,
  ...manifest.devDependencies,
  ...manifest.optionalDependencies,
  ...manifest.dependencies,
});

/** `marker` is the file that it leaves in `node_modules`. */
const MANAGERS = [
  { name: 'npm', lockFile: 'npm-shrinkwrap.json', marker: '.package-lock.json' },
  { name: 'npm', lockFile: 'package-lock.json', marker: '.package-lock.json' },
  { name: 'pnpm', lockFile: 'pnpm-lock.yaml', marker: '.modules.yaml' },
  { name: 'yarn', lockFile: 'yarn.lock', marker: '.yarn-integrity' },
  { name: 'bun', lockFile: 'bun.lock', marker: '.bun' },
  { name: 'bun', lockFile: 'bun.lockb', marker: '.bun' },
];

export const LOCK_FILES = MANAGERS.map(({ lockFile }) => lockFile);

export interface PackageManager {
  readonly name: string;
  readonly lockFile: string | undefined;
}

/** A project may have the lock files of several. Then its manifest decides, or else what was used in `current`. */
export function packageManagerOf(root: string, current: string): PackageManager {
  const named = String(manifestOf(root).packageManager).split('@')[0];
  const withLock = MANAGERS.filter(({ lockFile }) => existsSync(join(root, lockFile)));
  const isUsed = ({ marker }: (typeof MANAGERS)[number]): boolean => existsSync(join(current, 'node_modules', marker));
  const chosen = withLock.find(({ name }) => name === named) ?? withLock.find(isUsed) ?? withLock[0];
  return chosen ?? { name: (MANAGERS.find(({ name }) => name === named) ?? MANAGERS.find(isUsed))?.name ?? 'npm', lockFile: undefined };
}

const hasWorkspaces = (folder: string): boolean => 'workspaces' in manifestOf(folder) || existsSync(join(folder, 'pnpm-workspace.yaml'));

/** The folder within `tree` in which the packages for `path` are installed. Undefined if there is no `package.json`. */
export function installRootOf(tree: string, path: string): string | undefined {
  const folders = ancestorsOf(path).filter((one) => isInside(tree, one) && !isInPackages(one) && existsSync(join(one, 'package.json')));
  return folders.find((folder) => hasWorkspaces(folder) || LOCK_FILES.some((name) => existsSync(join(folder, name)))) ?? folders[0];
}

/** The folder that a dependency such as `file:../shared` names. */
export function localFolderOf(folder: string, range: string): string | undefined {
  const path = /^(?:file:|link:|portal:|(?=\.\.?\/))(.+)/.exec(String(range))?.[1];
  return path !== undefined && isFolder(resolve(folder, path)) ? resolve(folder, path) : undefined;
}

export const packageFoldersIn = (folder: string): readonly string[] =>
  filesIn(folder).flatMap(({ path }) => (basename(path) === 'package.json' ? [dirname(path)] : []));

/** The project's own packages that the package in `home` needs, each after those that it needs itself. It is the last. */
export function ownPackagesOf(root: string, home: string): readonly string[] {
  const workspaces = new Map((hasWorkspaces(root) ? packageFoldersIn(root) : []).map((folder) => [manifestOf(folder).name, folder]));
  const seen = new Set<string>();
  const visit = (folder: string | undefined): readonly string[] => {
    if (folder === undefined || seen.has(folder)) return [];
    seen.add(folder);
    const ranges = Object.entries(dependenciesOf(manifestOf(folder)));
    return [...ranges.flatMap(([name, range]) => visit(localFolderOf(folder, range) ?? workspaces.get(name))), folder];
  };
  return visit(home);
}

/** The folders named `node_modules` that code in this folder can load from, the nearest first. */
export const installedAround = (folder: string): readonly string[] =>
  ancestorsOf(folder)
    .map((one) => join(one, 'node_modules'))
    .filter(isFolder);

export const installedPackageOf = (folder: string, name: string): string | undefined =>
  installedAround(folder)
    .map((one) => join(one, name))
    .find(existsSync);
