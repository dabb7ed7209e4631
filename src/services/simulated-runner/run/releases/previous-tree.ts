/** Provides the files of the previous release: a folder that is ready to run as it is, or else a tree in the cache. */
import { existsSync, lstatSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { entriesOf } from '../../../../base/node/optional-files.ts';
import { exportCommit } from './export-commit.ts';
import { copyFiles, filesIn, repairLinks, textOf } from './files.ts';
import { isTracked, sparsePatternsOf } from './git.ts';
import { linkLocalFiles, localFilesOf, missingLocalFiles, withLocalFiles } from './local-files.ts';
import { type Built, buildRelease, installationsOf, prismaPackagesOf } from './packages/build.ts';
import { installedAround, installedPackageOf, installRootOf, jsonOf, manifestOf } from './packages/packages.ts';
import { needsGenerating } from './packages/prisma-clients.ts';
import { differenceOf, installedStateOf } from './packages/same-dependencies.ts';
import { variablesOfBuilds } from './packages/tools.ts';
import { type Folders, isInside, packageFolderOf, previousPathOf } from './paths.ts';
import { cachedRelease, hashOf } from './release-cache.ts';
import { homeOf, previousEntryOf, type Services } from './services.ts';
import type { ReleaseSource } from './source.ts';

/** Raise it when the contents of a cached release change. */
const LAYOUT = 2;
const RECORD = 'release.json';
const MOST_NAMED_FILES = 4;

export interface TreeRequest {
  readonly source: ReleaseSource;
  readonly services: Services;
  /** Paths of the working tree, besides the entries, that a build makes. */
  readonly builtPaths: readonly string[];
  readonly build: string | undefined;
  announce(line: string): void;
}

export interface ProvidedTree {
  readonly folders: Folders;
  readonly lines: readonly string[];
}

const entriesIn = ({ services }: TreeRequest, folders: Folders): readonly string[] =>
  services.map((service) => previousEntryOf(service, folders)).filter((entry) => isInside(folders.previous, entry));

/** From the root of the tree. An entry that git tracks comes from no build: if it is missing, its service is new. */
function builtPathsOf({ source: { current }, services, builtPaths }: TreeRequest): readonly string[] {
  const entries = services.flatMap(({ entry, previousEntry }) => {
    if (previousEntry !== undefined) return [join(current, previousEntry)];
    return isTracked(current, entry) ? [] : [entry];
  });
  return [...entries, ...builtPaths].filter((path) => isInside(current, path)).map((path) => relative(current, path));
}

/** Whether the folder has packages that are not those of the working tree. */
function hasOwnPackages(request: TreeRequest, folders: Folders): boolean {
  const ofWorkingTree = request.services.flatMap((service) => installedAround(homeOf(service)));
  return entriesIn(request, folders).every((entry) => {
    const [nearest] = installedAround(dirname(entry));
    if (nearest === undefined || isInside(folders.previous, nearest)) return nearest !== undefined;
    const needed = Object.keys(manifestOf(packageFolderOf(entry) ?? folders.previous).dependencies ?? {});
    const isInstalled = (name: string): boolean => installedPackageOf(dirname(entry), name) !== undefined;
    return !ofWorkingTree.includes(nearest) && needed.length > 0 && needed.every(isInstalled);
  });
}

/** Whether the folder finds the packages of the working tree by itself, as `./v1` beside `./v2` does, and they fit. */
function findsSharedPackages(request: TreeRequest, folders: Folders): boolean {
  const currentOf = (path: string): string => join(folders.current, relative(folders.previous, path));
  const entries = entriesIn(request, folders);
  const nearestOf = (path: string): string | undefined => installedAround(dirname(path)).map((one) => realpathSync(one))[0];
  if (entries.some((entry) => nearestOf(entry) !== nearestOf(currentOf(entry)))) return false;
  const installations = installationsOf(folders.previous, entries);
  const fits = installations.every((installation) => differenceOf(installation, currentOf) === undefined);
  return fits && !prismaPackagesOf(installations).some((prisma) => needsGenerating(prisma, currentOf));
}

function isReadyToRun(request: TreeRequest, folders: Folders, builtPaths: readonly string[], localFiles: readonly string[]): boolean {
  const canBeBuilt = (path: string): boolean => manifestOf(packageFolderOf(path) ?? folders.previous).scripts?.build !== undefined;
  const needsBuild = builtPaths.map((path) => join(folders.previous, path)).some((path) => !existsSync(path) && canBeBuilt(path));
  if (request.build !== undefined || needsBuild || missingLocalFiles(folders, localFiles).length > 0) return false;
  return hasOwnPackages(request, folders) || findsSharedPackages(request, folders);
}

function stateOfFolder(folder: string): unknown {
  return filesIn(folder).map(({ path, entry }) => {
    const stats = entry.isDirectory() ? undefined : lstatSync(path, { throwIfNoEntry: false });
    return [path, stats?.size, stats?.mtimeMs, stats?.ctimeMs];
  });
}

/** What code finds above its tree: packages, and the `type` of its modules. A part of a package may import the rest of it too. */
function linkSurroundings(origin: string, packagesFrom: string, parent: string): void {
  const [packages] = installedAround(dirname(packagesFrom));
  if (packages !== undefined) symlinkSync(packages, join(parent, 'node_modules'));
  const outer = packageFolderOf(dirname(origin));
  writeFileSync(join(parent, 'package.json'), JSON.stringify({ type: outer === undefined ? undefined : manifestOf(outer).type }));
  if (outer === undefined || existsSync(join(origin, 'package.json'))) return;
  for (const { name } of entriesOf(dirname(origin)))
    if (![basename(origin), 'node_modules', 'package.json', '.git'].includes(name))
      symlinkSync(join(dirname(origin), name), join(parent, name));
}

function describeLocalFiles(files: readonly string[]): readonly string[] {
  const more = files.length > MOST_NAMED_FILES ? ` and ${files.length - MOST_NAMED_FILES} more` : '';
  return files.length === 0 ? [] : [`It gets ${files.slice(0, MOST_NAMED_FILES).join(', ')}${more} from the working tree.`];
}

interface TreeParts {
  readonly origin: string;
  readonly packagesFrom: string;
  readonly entries: readonly string[];
  readonly builtPaths: readonly string[];
  readonly localFiles: readonly string[];
}

/** The key of a release in the cache, which depends on how it was made. */
function keysOf({ source, services, build }: TreeRequest, parts: TreeParts): (how: Omit<Built, 'lines'>) => string {
  const { origin, packagesFrom, entries, builtPaths, localFiles } = parts;
  const { current, commit } = source;
  const files = commit === null ? stateOfFolder(origin) : [commit, sparsePatternsOf(current)];
  const inputs = [LAYOUT, origin, current, files, entries.map(dirname), builtPaths, build, process.versions.modules];
  const roots = services.flatMap(
    ({ entry }) => installRootOf(packagesFrom, previousPathOf({ previous: packagesFrom, current }, entry)) ?? [],
  );
  // A release with packages of its own stays valid when those of the working tree change.
  const ofSharing = [packagesFrom, roots.map(installedStateOf)];
  const ofBuild = [localFiles.map((path) => [path, textOf(path)]), variablesOfBuilds()];
  return ({ isSharing, isBuilt }) => hashOf([inputs, isSharing && ofSharing, isBuilt && ofBuild]);
}

/** Throws LC_ENVIRONMENT or LC_INTERRUPTED. */
export function provideTree(request: TreeRequest): ProvidedTree {
  const { source, services, build, announce } = request;
  const { label, current } = source;
  const origin = source.folder ?? current;
  const builtPaths = builtPathsOf(request);
  const localFiles = localFilesOf(current, services.map(homeOf));
  const asGiven = { previous: origin, current };
  if (source.folder !== null && isReadyToRun(request, asGiven, builtPaths, localFiles)) return { folders: asGiven, lines: [] };

  const packagesFrom = source.folder !== null && hasOwnPackages(request, asGiven) ? origin : current;
  const foldersIn = (cached: string): Folders => ({ previous: join(cached, 'tree', basename(origin) || 'root'), current });
  const entries = entriesIn(request, asGiven).map((entry) => relative(origin, entry));
  const keyOf = keysOf(request, { origin, packagesFrom, entries, builtPaths, localFiles });

  const fill = (cached: string): string => {
    const folders = foldersIn(cached);
    const { previous } = folders;
    mkdirSync(previous, { recursive: true });
    const { commit } = source;
    if (commit === null) copyFiles(origin, previous);
    const missing =
      commit === null ? [] : exportCommit({ repository: current, commit, target: previous, index: join(cached, 'index'), label });
    repairLinks(previous, origin);
    linkSurroundings(origin, packagesFrom, dirname(previous));
    const inTree = (path: string): string => join(previous, path);
    const job = {
      label,
      localFiles,
      folders,
      packagesFrom,
      entries: entries.map(inTree),
      builtPaths: builtPaths.map(inTree),
      build,
      announce,
    };
    const { lines, ...how } = withLocalFiles(folders, localFiles, () => buildRelease(job));
    writeFileSync(join(cached, RECORD), JSON.stringify({ lines: [...missing, ...lines] }));
    return keyOf(how);
  };
  const onWait = (): void => announce(`Waiting for another process that prepares the previous release ${label}`);
  const keys = [false, true].flatMap((isBuilt) => [false, true].map((isSharing) => keyOf({ isSharing, isBuilt })));
  const cached = cachedRelease({ keys, fill, onWait });
  const folders = foldersIn(cached);
  const { lines = [] } = jsonOf<{ readonly lines: readonly string[] }>(join(cached, RECORD));
  const ofCopy = source.folder === null ? [] : ['It runs from a copy in the cache.'];
  return { folders, lines: [...ofCopy, ...lines, ...describeLocalFiles(linkLocalFiles(folders, localFiles))] };
}
