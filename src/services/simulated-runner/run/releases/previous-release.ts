/** Gets the previous release of a program, from the git ref or the folder that `upgradeFrom` names. */
import { relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../../../../base/core/index.ts';
import type { Plan } from '../../../../simulator/index.ts';
import { type CheckedOperations, createRedactor, envFilesAround, shortPath } from '../../../definition/index.ts';
import { settingsOf } from '../settings.ts';
import { filesIn, textOf } from './files.ts';
import { equalsWorkingTree, isIgnored, untrackedIn } from './git.ts';
import { type Given, otherPathsOf, previousProgramOf } from './previous-program.ts';
import { type ProvidedTree, provideTree, type TreeRequest } from './previous-tree.ts';
import type { PreviousRelease } from './release.ts';
import { homeOf, servicesOf } from './services.ts';
import { type NamedRelease, type ReleaseSource, releaseSourceOf } from './source.ts';

export interface ReleaseOptions {
  /** Replaces `upgradeFrom.from`. A folder is a path from the working directory. Null: the program gets no previous release. */
  readonly from?: string | null | undefined;
  /** The file of the saved run that names `from`. */
  readonly savedIn?: string;
  /** The label of the ref that was resolved to the commit in `from`. */
  readonly label?: string | undefined;
  /** Told before a slow step, such as an install. The default writes to the standard error. */
  readonly announce?: (line: string) => void;
}

/** The previous release of a saved run. A run that is no rollout needs none. */
export function releaseOfSavedRun(path: string, plan: Plan): ReleaseOptions {
  const { upgradeFrom } = settingsOf(plan);
  return { from: typeof upgradeFrom === 'string' ? upgradeFrom : null, savedIn: path };
}

function namedRelease(
  { upgrade }: CheckedOperations,
  source: string,
  base: URL,
  { from, savedIn }: ReleaseOptions,
): NamedRelease | undefined {
  if (from === null) return undefined;
  // A saved run names a folder as the definition or the flag did.
  const isOfDefinition = from === undefined || (savedIn !== undefined && from === upgrade.from);
  const option = savedIn === undefined ? '--upgrade-from' : `${savedIn}: its previous release`;
  if (!isOfDefinition) return { from, base: pathToFileURL(`${process.cwd()}/`), option };
  return upgrade.from === undefined ? undefined : { from: upgrade.from, base, option: `${source}: \`upgradeFrom\`` };
}

function haveSameFiles(one: string, other: string): boolean {
  const [ofOne = [], ofOther = []] = [one, other].map((folder) => filesIn(folder).filter(({ entry }) => entry.isFile()));
  const isSame = (path: string, otherPath = ''): boolean =>
    relative(one, path) === relative(other, otherPath) && textOf(path) === textOf(otherPath);
  return ofOne.length === ofOther.length && ofOne.every(({ path }, i) => isSame(path, ofOther[i]?.path));
}

/** No error: a definition that names `main` also runs on `main`. */
function describeEquality({ current, commit, folder }: ReleaseSource): readonly string[] {
  const isEqual = commit === null ? folder !== current && haveSameFiles(folder, current) : equalsWorkingTree(current, commit);
  if (!isEqual) return [];
  const untracked = commit === null ? [] : untrackedIn(current, 'not-ignored').map(shortPath);
  if (untracked.length === 0) return ['It equals the working tree, so the rollout tests no change.'];
  const names = `${untracked.slice(0, 3).join(', ')}${untracked.length > 3 ? ` and ${untracked.length - 3} more` : ''}`;
  return [`It equals the working tree, except for what git does not track: ${names}.`];
}

function provideOrExplain(request: TreeRequest): ProvidedTree {
  try {
    return provideTree(request);
  } catch (error) {
    const { syscall, message } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    const advice = 'check the permissions of that path, or name another cache folder in XDG_CACHE_HOME';
    throw new LightconeError(
      'LC_FILE',
      `the previous release ${request.source.label} cannot be prepared (${message}): ${advice}`,
      {},
      error,
    );
  }
}

/** Undefined if the program names no previous release. Throws LC_USAGE, LC_FILE, LC_ENVIRONMENT or LC_INTERRUPTED. */
export function previousReleaseOf(
  given: Given,
  checked: CheckedOperations,
  source: string,
  base: URL,
  options: ReleaseOptions = {},
): PreviousRelease | undefined {
  const named = namedRelease(checked, source, base, options);
  if (named === undefined) return undefined;
  const services = servicesOf(checked, source);
  const current = { given, checked, services, source, base };
  const release = releaseSourceOf(named, services[0]);
  const { commit } = release;
  const { label = release.label } = options;
  const isIgnoredNow = (path: string): boolean => isIgnored(release.current, path);
  const { announce = (line) => console.error(`Lightcone: ${line}`) } = options;
  const { folders, lines } = provideOrExplain({
    source: release,
    services,
    builtPaths: otherPathsOf(current).filter(isIgnoredNow),
    build: checked.upgrade.build,
    announce: (line) => announce(createRedactor(services.map(homeOf).flatMap(envFilesAround))(line)),
  });
  const previous = previousProgramOf(current, { label, folders, isIgnored: isIgnoredNow });
  return { ...previous, label, commit, folders, lines: [...describeEquality(release), ...lines, ...previous.lines] };
}
