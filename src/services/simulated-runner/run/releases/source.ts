/** Decides whether `upgradeFrom` names a folder or a commit. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { isFolder } from '../../../../base/node/optional-files.ts';
import { shortPath } from '../../../definition/index.ts';
import { currentFolderOf } from './folder.ts';
import { repositoryOf, resolveRef, unknownRefError } from './git.ts';
import { pathOf } from './paths.ts';
import { homeOf, type Service } from './services.ts';

/** `current` is the folder of the working tree to which the release corresponds. */
export type ReleaseSource = { readonly label: string; readonly current: string } & (
  | { readonly commit: string; readonly folder: null }
  | { readonly commit: null; readonly folder: string }
);

export interface NamedRelease {
  readonly from: string | URL;
  /** Where a relative path begins. */
  readonly base: URL;
  /** What stands before it in a message, such as `--upgrade-from`. */
  readonly option: string;
}

/** No ref begins like this. */
const ONLY_PATH = /^(\.|\/|file:)/;

function commitSourceOf(ref: string, service: Service): ReleaseSource | undefined {
  const repository = repositoryOf(homeOf(service));
  const found = repository === undefined ? undefined : resolveRef(repository, ref);
  if (repository === undefined || found === undefined) return undefined;
  const { name, commit } = found;
  const short = commit.slice(0, 7);
  return { label: commit.startsWith(name) ? short : `${name} (${short})`, current: repository, commit, folder: null };
}

/** `service` is the first one. Throws LC_USAGE, LC_FILE or LC_ENVIRONMENT. */
export function releaseSourceOf({ from, base, option }: NamedRelease, service: Service): ReleaseSource {
  const path = pathOf(from, base);
  const text = String(from).startsWith('file:') ? shortPath(path) || '.' : String(from);
  const refuse = (what: string, code: 'LC_USAGE' | 'LC_FILE' = 'LC_USAGE'): never => {
    throw new LightconeError(code, `${option} ${text} ${what}`, { from: text });
  };
  if (text.startsWith('-') && !isFolder(path))
    refuse('is no folder, and a git ref cannot begin with a dash: write its full name, such as refs/tags/NAME');
  const isPath = ONLY_PATH.test(String(from));
  const ofCommit = isPath ? undefined : commitSourceOf(text, service);
  const current = isFolder(path) ? currentFolderOf(path, service) : undefined;
  if (ofCommit !== undefined) {
    // A branch may have the name of a folder that holds no other release, such as `docs` or `src`.
    if (current === undefined || current === path) return ofCommit;
    refuse(`is both a folder and a git ref: write ./${text} for the folder, or ${ofCommit.commit?.slice(0, 12)} for the commit`);
  }
  if (!isFolder(path)) {
    if (!isPath) throw unknownRefError(homeOf(service), text, `${option} ${text}`);
    refuse(`is not a folder: ${existsSync(path) ? `${path} is a file` : `there is no ${path}`}`, 'LC_FILE');
  }
  if (current === undefined) {
    const entry = relative(homeOf(service), service.entry);
    return refuse(
      `has no ${entry} and no package.json: name the root folder of the previous release, or its entry in \`upgradeFrom.entry\``,
      'LC_FILE',
    );
  }
  if (current === path && service.previousEntry === undefined)
    refuse('is the working tree itself: name the folder of the previous release, or a git ref');
  return { label: text, current, commit: null, folder: path };
}
