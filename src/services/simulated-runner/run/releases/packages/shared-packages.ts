/**
 * Gives the previous release a `node_modules` of links to packages that are already installed. Node.js resolves a package's imports from
 * its real path, so a package that must find the old code or an old generated client is copied, and so are those that import it.
 */
import { copyFileSync, type Dirent, existsSync, mkdirSync, readlinkSync, realpathSync, symlinkSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { entriesOf, isFolder } from '../../../../../base/node/optional-files.ts';
import { copyFiles } from '../files.ts';
import { type Folders, isInPackages, isInside, previousPathOf } from '../paths.ts';
import { manifestOf } from './packages.ts';

/** Prisma generates code beside its client, and app-root-path takes its own place for the project's. */
const ALWAYS_COPIED = ['@prisma/client', '.prisma', 'app-root-path'];
/** The folders in which pnpm, Yarn and Bun keep one folder for each package, with a `node_modules` of its own. */
const STORES = ['.pnpm', '.store', '.bun'];
const CACHES = ['.cache', '.vite', '.vite-temp', '.tmp'];

/** `@scope/name` for a path within that package. */
export function packageNameAt(path: string): string {
  const parts = path.split(sep);
  const [first = '', second] = parts.slice(parts.lastIndexOf('node_modules') + 1);
  return first.startsWith('@') && second !== undefined ? `${first}/${second}` : first;
}

const isGroup = (path: string): boolean => {
  const name = basename(path);
  const isInStore = STORES.includes(basename(dirname(path)));
  return isInStore || STORES.includes(name) || name === 'node_modules' || name === '.bin' || name.startsWith('@');
};

/** The packages and links in a `node_modules`, also those in scopes and stores. */
function packagesIn(folder: string): readonly { readonly path: string; readonly entry: Dirent }[] {
  return entriesOf(folder).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.name === '.bin' || entry.isFile()) return [];
    return entry.isDirectory() && isGroup(path) ? packagesIn(path) : [{ path, entry }];
  });
}

/** Where the link leads, as a path through the folders by which it was reached if those lead there too. */
function targetOf(link: string): string {
  const written = readlinkSync(link);
  const direct = resolve(dirname(link), written);
  return existsSync(direct) ? direct : resolve(realpathSync(dirname(link)), written);
}

function pathsToCopy(installed: readonly string[], current: string, generated: readonly string[]): readonly string[] {
  const all = installed.flatMap(packagesIn);
  const leadsToProject = (link: string): boolean => isInside(current, targetOf(link)) && !isInPackages(targetOf(link));
  const isSpecial = ({ path, entry }: (typeof all)[number]): boolean =>
    entry.isSymbolicLink() ? leadsToProject(path) : [...ALWAYS_COPIED, ...generated].includes(packageNameAt(path));
  const names = new Set(all.filter(isSpecial).map(({ path }) => packageNameAt(path)));
  if (names.size === 0) return [];
  const packages = all
    .filter(({ entry }) => entry.isDirectory())
    .map(({ path }) => {
      const { dependencies, peerDependencies } = manifestOf(path);
      return { path, name: packageNameAt(path), imports: Object.keys({ ...dependencies, ...peerDependencies }) };
    });
  // A set also iterates over what is added meanwhile.
  for (const imported of names) for (const { name, imports } of packages) if (imports.includes(imported)) names.add(name);
  return packages.filter(({ name }) => names.has(name)).map(({ path }) => path);
}

/**
 * `folders.current` has the packages. `places` are the folders of the previous release whose `node_modules` it provides, and `generated`
 * names further packages into which code is generated.
 */
export function sharePackages(folders: Folders, places: readonly string[], generated: readonly string[]): void {
  const installed = places
    .filter((place) => !existsSync(join(place, 'node_modules')))
    .map((place) => join(folders.current, relative(folders.previous, place), 'node_modules'))
    .filter(isFolder);
  const copied = pathsToCopy(installed, folders.current, generated);
  const mirror = (folder: string): void => {
    mkdirSync(previousPathOf(folders, folder), { recursive: true });
    for (const entry of entriesOf(folder).filter(({ name }) => !CACHES.includes(name))) {
      const path = join(folder, entry.name);
      const target = previousPathOf(folders, path);
      const isUnchangedPartOfStore =
        STORES.includes(basename(folder)) && entry.name !== 'node_modules' && !copied.some((one) => isInside(path, one));
      if (entry.isSymbolicLink()) symlinkSync(previousPathOf(folders, targetOf(path)), target);
      else if (entry.isFile()) copyFileSync(path, target);
      else if (copied.includes(path)) {
        copyFiles(path, target);
        if (isFolder(join(path, 'node_modules'))) mirror(join(path, 'node_modules'));
      } else if (isGroup(path) && !isUnchangedPartOfStore) mirror(path);
      else symlinkSync(path, target);
    }
  };
  for (const folder of installed) mirror(folder);
}
