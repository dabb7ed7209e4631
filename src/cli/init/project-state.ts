/**
 * A digest of what the trial runs of `init program` depend on. A service may read any file, so every file of the repository counts,
 * by its size and times. So do the installed packages, which `prisma generate` or `npm rebuild` change without a new version.
 */
import { createHash, type Hash } from 'node:crypto';
import { readFileSync, realpathSync } from 'node:fs';
import { delimiter, dirname, join, resolve, sep } from 'node:path';
import { entriesOf, isFile, statOf } from '../../base/node/optional-files.ts';
import { envFilesAround, foldersUpFrom } from '../../services/definition/index.ts';

/** What version control, editors, caches, logs and an unfinished write leave. */
const IRRELEVANT = /^\.(git|hg|svn|jj|lightcone|cache|idea|vscode|DS_Store)$|^(__pycache__|nohup\.out)$|\.(log|pid|swp|partial)$/;
/** These differ between two terminals, or two commands of one shell. */
const OF_TERMINAL = /^(_|OLDPWD|SHLVL|COLUMNS|LINES|WINDOWID|GPG_TTY|STY|(SSH|TMUX|XDG_SESSION|GNOME_TERMINAL|I?TERM_SESSION)(_\w+)?)$/;
const SYSTEM_PACKAGES = '/var/lib/dpkg/status';
/** More would take longer than a trial run. */
const MOST_PATHS = 500_000;

export interface ProjectInputs {
  readonly folders: readonly string[];
  /** The files that the command line names. */
  readonly named: readonly string[];
  /** The files that the command writes. */
  readonly outputs: readonly string[];
  readonly environment: { readonly [name: string]: string | undefined };
}

/** The repositories, or else the outermost packages, around the folders. */
export const rootsOf = (folders: readonly string[]): readonly string[] =>
  folders.map((folder) => foldersUpFrom(resolve(folder)).at(-1) as string);

const packageFoldersAbove = (folder: string): readonly string[] =>
  dirname(folder) === folder ? [] : [join(dirname(folder), 'node_modules'), ...packageFoldersAbove(dirname(folder))];

const stampOf = (path: string, stats = statOf(path)): string =>
  `${path} ${stats?.ino} ${stats?.size} ${stats?.mtimeMs} ${stats?.ctimeMs}\n`;

/** Follows links. Returns false if there are too many paths. */
function addFiles(digest: Hash, roots: readonly string[], skipped: ReadonlySet<string>): boolean {
  const paths = [...roots];
  const visited = new Set<string>();
  for (const path of paths) {
    if (paths.length > MOST_PATHS) return false;
    const stats = skipped.has(path) ? undefined : statOf(path);
    if (stats?.isFile()) digest.update(stampOf(path, stats));
    if (!stats?.isDirectory()) continue;
    const real = realpathSync.native(path);
    if (real !== path) digest.update(`${path} is ${real}\n`);
    if (visited.has(real)) continue;
    visited.add(real);
    for (const { name } of entriesOf(real)) if (!IRRELEVANT.test(name)) paths.push(real + sep + name);
  }
  return true;
}

/** Null if the state cannot be known. Nobody can compute the digest without the secrets of the env files and of the environment. */
export function digestOfProject({ folders, named, outputs, environment }: ProjectInputs): Buffer | null {
  // A pipe may give something else each time.
  if (!named.every(isFile)) return null;
  const variables = Object.entries(environment).filter(([name]) => !OF_TERMINAL.test(name));
  const digest = createHash('sha256').update(JSON.stringify(variables.sort()));
  for (const path of [SYSTEM_PACKAGES, ...(environment.PATH?.split(delimiter) ?? [])]) digest.update(stampOf(path));
  try {
    for (const path of [...named, ...folders.flatMap(envFilesAround).filter(isFile)]) digest.update(readFileSync(path));
    const redirected = ['/dev/stdout', '/dev/stderr'].filter(isFile).map((path) => realpathSync(path));
    const skipped = new Set([...outputs, ...redirected].map((path) => resolve(path)));
    const roots = rootsOf(folders);
    return addFiles(digest, [...roots, ...roots.flatMap(packageFoldersAbove)], skipped) ? digest.digest() : null;
  } catch {
    return null;
  }
}
