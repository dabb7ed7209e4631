/** Decides whether the packages that the working tree has installed are those that the previous release needs. */
import { existsSync, realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { entriesOf } from '../../../../../base/node/optional-files.ts';
import { filesIn, textOf } from '../files.ts';
import { isInPackages } from '../paths.ts';
import { dependenciesOf, installedPackageOf, jsonOf, LOCK_FILES, localFolderOf, manifestOf, packageManagerOf } from './packages.ts';

const SETTINGS_FIELDS = ['overrides', 'resolutions', 'pnpm', 'patchedDependencies'];
const PATCH_FOLDERS = ['patches', '.yarn/patches'];

interface NpmLock {
  readonly packages: { readonly [path: string]: { readonly [field: string]: unknown } };
  readonly dependencies: unknown;
}

const patchesOf = (root: string): readonly (readonly [string, string | undefined])[] =>
  PATCH_FOLDERS.flatMap((name) => filesIn(join(root, name)))
    .filter(({ path }) => /\.(patch|diff)$/.test(path))
    .map(({ path }) => [relative(root, path), textOf(path)]);

/** Changes when what is installed in this folder may have changed. */
export const installedStateOf = (root: string): unknown => [
  root,
  dependenciesOf(manifestOf(root)),
  SETTINGS_FIELDS.map((field) => manifestOf(root)[field]),
  LOCK_FILES.map((name) => textOf(join(root, name))),
  patchesOf(root),
  entriesOf(join(root, 'node_modules')).flatMap(({ name }) => (name.startsWith('.') ? [] : [name])),
];

/** The lock file of npm says where each package is, so packages that were only added, such as Lightcone itself, do no harm. */
function hasLockedPackages(previous: string, current: string): boolean {
  if (!previous.endsWith('.json') || !existsSync(current)) return textOf(previous) === textOf(current);
  const [old, now] = [jsonOf<NpmLock>(previous), jsonOf<NpmLock>(current)];
  if (old.packages === undefined) return isDeepStrictEqual(old.dependencies, now.dependencies);
  return Object.entries(old.packages).every(([path, wanted]) => {
    const found = now.packages?.[path];
    const fields = ['version', 'link', wanted.integrity !== undefined && found?.integrity !== undefined ? 'integrity' : 'resolved'];
    return !isInPackages(path) || (found !== undefined && fields.every((field) => wanted[field] === found[field]));
  });
}

/** `ownNames`: the project's own packages, whose versions do not matter. */
function differenceOfManifest(previous: string, current: string, ownNames: ReadonlySet<unknown>): string | undefined {
  const [old, now] = [manifestOf(previous), manifestOf(current)];
  const ranges = dependenciesOf(now);
  for (const [name, range] of Object.entries(dependenciesOf(old))) {
    const isOwn = ownNames.has(name) || localFolderOf(previous, range) !== undefined;
    if (isOwn ? !(name in ranges) : ranges[name] !== range) return `it needs ${name} ${String(range).replace(/\/\/[^/\s@]+@/, '//')}`;
    const installed = isOwn ? installedPackageOf(current, name) : undefined;
    if (installed !== undefined && isInPackages(realpathSync(installed))) return `${name} is installed as a copy of the working tree's`;
  }
  const field = SETTINGS_FIELDS.find((name) => !isDeepStrictEqual(old[name], now[name]));
  return field === undefined ? undefined : `\`${field}\` of its package.json differs`;
}

export interface Installation {
  /** The folder in which the previous release installs its packages. */
  readonly root: string;
  /** The project's own packages that its services need. */
  readonly ownPackages: readonly string[];
}

/** Says why the previous release cannot use the installed packages, or returns undefined. `currentOf` translates its paths. */
export function differenceOf({ root, ownPackages }: Installation, currentOf: (path: string) => string): string | undefined {
  const ownNames = new Set(ownPackages.map((folder) => manifestOf(folder).name));
  const ofManifests = [root, ...ownPackages].map((folder) => differenceOfManifest(folder, currentOf(folder), ownNames));
  const { lockFile } = packageManagerOf(root, currentOf(root));
  const hasSameLock = lockFile === undefined || hasLockedPackages(join(root, lockFile), join(currentOf(root), lockFile));
  const hasSamePatches = isDeepStrictEqual(patchesOf(root), patchesOf(currentOf(root)));
  return (
    ofManifests.find(Boolean) ??
    (hasSameLock ? undefined : `its ${lockFile} differs`) ??
    (hasSamePatches ? undefined : 'its patches differ')
  );
}
