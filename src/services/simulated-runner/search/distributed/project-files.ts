/**
 * Lists the files and installed packages of a project. A run may read any file, so every file counts unless it is known to
 * be irrelevant, or `.lightconeignore` names it. Labels are paths from the program's folder, and so the same in each checkout.
 */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { entriesOf, isFolder, statOf } from '../../../../base/node/optional-files.ts';
import { type CheckedService, envFilesAround, envFilesOf, foldersUpFrom, startFolderOf } from '../../../definition/index.ts';
import { matchesPattern } from '../../../race-search/index.ts';
import { textOf } from '../../run/releases/files.ts';
import { ancestorsOf, isInPackages, isInside } from '../../run/releases/paths.ts';

export const IGNORE_FILE = '.lightconeignore';
/** What version control, editors, caches and logs write while a search runs. */
const IRRELEVANT = /^\.(git|hg|svn|jj|lightcone|cache|turbo|nx|idea|vscode|nyc_output|DS_Store)$|^nohup\.out$|\.(log|tsbuildinfo|swp)$/;

export interface Project {
  /** The path of each file, by its label. */
  readonly files: ReadonlyMap<string, string>;
  /** The `package.json` of each installed package. */
  readonly manifests: readonly string[];
}

export const labelOf = (programFile: string, path: string): string =>
  relative(realpathSync(dirname(programFile)), path).replaceAll(sep, '/');

/** The outermost package around the folder, within its repository. */
const rootOf = (folder: string): string =>
  foldersUpFrom(realpathSync(folder)).findLast((each) => existsSync(join(each, 'package.json'))) ?? realpathSync(folder);

/** In a line, `*` stands for any text. A line matches a path from the root, or the name of a file or folder. */
function ignoredIn(root: string): (path: string) => boolean {
  const lines = (textOf(join(root, IGNORE_FILE)) ?? '').split('\n').map((line) => line.trim().replace(/^\.?\/|\/$/g, ''));
  const patterns = lines.filter((line) => line !== '' && !line.startsWith('#'));
  return (path) =>
    IRRELEVANT.test(basename(path)) ||
    patterns.some((line) => matchesPattern(line, basename(path)) || matchesPattern(line, relative(root, path).replaceAll(sep, '/')));
}

class Listing {
  readonly paths: string[] = [];
  readonly manifests: string[] = [];
  readonly #roots: readonly string[];
  readonly #visited = new Set<string>();

  constructor(roots: readonly string[]) {
    this.#roots = roots;
    for (const root of roots) {
      this.#addFolder(root, ignoredIn(root));
      const packages = ancestorsOf(root).map((folder) => join(folder, 'node_modules'));
      this.#addPackages(packages.find(isFolder));
    }
  }

  #isNew(folder: string): boolean {
    const real = realpathSync(folder);
    return !this.#visited.has(real) && Boolean(this.#visited.add(real));
  }

  #addFolder(folder: string, isIgnored: (path: string) => boolean): void {
    if (!this.#isNew(folder)) return;
    for (const entry of entriesOf(folder)) {
      const path = join(folder, entry.name);
      const kind = entry.isSymbolicLink() ? statOf(path) : entry;
      if (kind === undefined || isIgnored(path)) continue;
      if (entry.name === 'node_modules') this.#addPackages(path);
      else if (kind.isDirectory()) this.#addFolder(path, isIgnored);
      else if (kind.isFile()) this.paths.push(path);
    }
  }

  #addPackages(folder: string | undefined): void {
    if (folder === undefined || !isFolder(folder) || !this.#isNew(folder)) return;
    for (const { name } of entriesOf(folder)) {
      const path = join(folder, name);
      if (name === '.pnpm') for (const stored of entriesOf(path)) this.#addPackages(join(path, stored.name, 'node_modules'));
      else if (name.startsWith('@')) this.#addPackages(path);
      // The build of Lightcone is compared by itself.
      else if (!name.startsWith('.') && name !== 'lightcone') this.#addPackage(path);
    }
  }

  /** A linked package changes without a new version, so its files count. */
  #addPackage(folder: string): void {
    if (!existsSync(join(folder, 'package.json'))) return;
    const real = realpathSync(folder);
    if (!isInPackages(real))
      return this.#roots.some((root) => isInside(root, real)) ? undefined : this.#addFolder(folder, ignoredIn(folder));
    if (!this.#isNew(real)) return;
    this.manifests.push(join(real, 'package.json'));
    this.#addPackages(join(real, 'node_modules'));
  }
}

function foldersOf(program: CheckedService): readonly string[] {
  const ofServices = (program.instances ?? [program]).flatMap(({ entry, command }) => [
    dirname(fileURLToPath(entry)),
    command && startFolderOf(entry, command),
  ]);
  const ofSetup = (program.setupSteps?.steps ?? []).map((step) =>
    step.kind === 'module' ? dirname(fileURLToPath(step.url)) : step.kind === 'command' ? step.cwd : null,
  );
  return [...ofServices, ...ofSetup].flatMap((folder) =>
    typeof folder === 'string' && !isInPackages(folder) && isFolder(folder) ? folder : [],
  );
}

/** Without `program`, it lists only the project around `programFile`. `outputs` are the labels of files that the search writes. */
export function listProject(programFile: string, program?: CheckedService, outputs: readonly string[] = []): Project {
  const all = [...new Set([dirname(programFile), ...(program === undefined ? [] : foldersOf(program))].map(rootOf))];
  const roots = all.filter((root) => !all.some((other) => other !== root && isInside(other, root)));
  const { paths, manifests } = new Listing(roots);
  const sqlFiles = (program?.setupSteps?.steps ?? []).flatMap((step) => (step.kind === 'sql' ? step.files.map(({ path }) => path) : []));
  const outside = (program === undefined ? [] : [...envFilesOf(program), ...envFilesAround('.'), ...sqlFiles])
    .flatMap((path) => (statOf(path)?.isFile() === true ? join(realpathSync(dirname(path)), basename(path)) : []))
    .filter((path) => !roots.some((root) => isInside(root, path)));
  const home = realpathSync(dirname(programFile));
  const labelled = [...paths, ...outside].map((path) => [relative(home, path).replaceAll(sep, '/'), path] as const);
  return { files: new Map(labelled.filter(([label]) => !outputs.includes(label))), manifests };
}

/** For each file and package, a text that changes with every write, also if the content is changed back. It means nothing on another machine. */
export type Stamps = ReadonlyMap<string, string>;

export function stampsOf({ files, manifests }: Project): Stamps {
  const stampOf = (path: string): string => {
    const { ino, size, ctimeMs } = statOf(path) ?? {};
    return `${ino} ${size} ${ctimeMs}`;
  };
  return new Map([...files, ...manifests.map((path) => [path, path] as const)].map(([label, path]) => [label, stampOf(path)]));
}

export const haveChanged = (before: Stamps, now: Stamps, outputs: readonly string[]): boolean =>
  [...before.keys(), ...now.keys()].some((label) => before.get(label) !== now.get(label) && !outputs.includes(label));
