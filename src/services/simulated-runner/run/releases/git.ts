/** Reads a git repository. Nothing here writes to its working tree, its index or its refs. */
import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';

type Environment = { readonly [name: string]: string | undefined };

/** Git sets these for its hooks. They would lead every command to the hook's repository and index. */
const REPOSITORY_VARIABLE = /^GIT_(DIR|WORK_TREE|INDEX_FILE|PREFIX|COMMON_DIR|OBJECT_DIRECTORY|NAMESPACE|\w+_PATHSPECS)$/;
const SETTINGS = ['core.hooksPath=/dev/null', 'core.fsmonitor=false'].flatMap((setting) => ['-c', setting]);

export const withoutRepository = (env: Environment): Environment =>
  Object.fromEntries(Object.entries(env).filter(([name]) => !REPOSITORY_VARIABLE.test(name)));

export interface GitResult {
  /** Null if the command failed. */
  readonly output: string | null;
  /** The first complaint, without the credentials of a remote. */
  readonly error: string;
  readonly isInstalled: boolean;
}

export function runGit(folder: string, args: readonly string[], variables: Environment = {}): GitResult {
  const env = { ...withoutRepository(process.env), GIT_OPTIONAL_LOCKS: '0', GIT_TERMINAL_PROMPT: '0', LC_ALL: 'C', ...variables };
  const { status, stdout, stderr, error } = spawnSync('git', [...SETTINGS, ...args], {
    cwd: folder,
    env,
    encoding: 'utf8',
    maxBuffer: 2 ** 30,
  });
  const complaint = /^(?:fatal|error): (.*)/m.exec(stderr ?? '')?.[1] ?? error?.message ?? `exit code ${status}`;
  return {
    output: status === 0 ? stdout.replace(/\n$/, '') : null,
    error: complaint.replace(/\/\/[^/\s@]+@/g, '//'),
    isInstalled: (error as NodeJS.ErrnoException | undefined)?.code !== 'ENOENT',
  };
}

/** The records of a command that was given `-z`. */
export const recordsOf = ({ output }: GitResult): readonly string[] => (output ?? '').split('\0').filter((record) => record !== '');

export function repositoryOf(folder: string): string | undefined {
  const { output } = runGit(folder, ['rev-parse', '--show-toplevel']);
  return output === null ? undefined : realpathSync(output);
}

export function commitOf(repository: string, ref: string): string | undefined {
  const { output } = runGit(repository, ['rev-parse', '--verify', '--quiet', '--end-of-options', `${ref}^{commit}`]);
  return output !== null && /^[\da-f]{40,}$/.test(output) ? output : undefined;
}

function remotesOf(repository: string): readonly string[] {
  const remotes = (runGit(repository, ['remote']).output ?? '').split('\n').filter((name) => name !== '');
  return remotes.includes('origin') ? ['origin', ...remotes.filter((name) => name !== 'origin')] : remotes;
}

/** A checkout in CI has the other branches only as those of its remote. `name` is the ref that was found. */
export function resolveRef(repository: string, ref: string): { readonly name: string; readonly commit: string } | undefined {
  const commit = commitOf(repository, ref);
  if (commit !== undefined) return { name: ref, commit };
  for (const remote of ref.startsWith('HEAD') ? [] : remotesOf(repository)) {
    const ofRemote = commitOf(repository, `refs/remotes/${remote}/${ref}`);
    if (ofRemote !== undefined) return { name: `${remote}/${ref}`, commit: ofRemote };
  }
  return undefined;
}

function fetchCommandFor(repository: string, ref: string): string {
  const remotes = remotesOf(repository);
  const remote = remotes.find((name) => ref.startsWith(`${name}/`));
  const name = remote === undefined ? ref : ref.slice(remote.length + 1);
  const from = remote ?? remotes[0] ?? 'origin';
  if (/^[\da-f]{40,}$/.test(name)) return `git fetch --depth=1 ${from} ${name}`;
  const isName = /^\w[\w./-]*$/.test(name) && !/^([\da-f]{7,}|HEAD)$/.test(name);
  return isName ? `git fetch --depth=1 ${from} ${name}:refs/remotes/${from}/${name}` : 'git fetch --unshallow';
}

/** The error for a text that names no folder and no commit. `option` is how the user gave it, such as `--upgrade-from main`. */
export function unknownRefError(folder: string, ref: string, option: string): LightconeError {
  const { output: repository, error, isInstalled } = runGit(folder, ['rev-parse', '--show-toplevel']);
  const failure = (code: 'LC_USAGE' | 'LC_ENVIRONMENT', what: string): LightconeError =>
    new LightconeError(code, `${option} ${what}`, { ref });
  if (!isInstalled)
    return failure('LC_ENVIRONMENT', 'is no folder, and git is not installed: install git, or name a folder with the previous release');
  if (repository === null && error.startsWith('not a git repository'))
    return failure('LC_USAGE', `is no folder, and ${folder} is not in a git repository: name a folder with the previous release`);
  if (repository === null) {
    const advice = error.includes('dubious ownership') ? 'add it to `safe.directory` with `git config --global`' : 'repair the repository';
    return failure('LC_ENVIRONMENT', `is no folder, and git cannot read ${folder} (${error}): ${advice}`);
  }
  if (runGit(repository, ['rev-parse', '--is-shallow-repository']).output === 'true')
    return failure(
      'LC_ENVIRONMENT',
      `is not in this shallow clone: run \`${fetchCommandFor(repository, ref)}\`, or give actions/checkout \`fetch-depth: 0\``,
    );
  const usual = ['main', 'master'].find((name) => resolveRef(repository, name) !== undefined);
  const advice = `fetch it, or name ${usual === undefined ? 'another' : `another, such as ${usual}`}`;
  return failure('LC_USAGE', `is no folder, and no branch, tag or commit of ${repository}: ${advice}`);
}

/** The paths below `folder` that git does not track. A folder that is wholly so is one path. */
export function untrackedIn(folder: string, which: 'ignored' | 'not-ignored'): readonly string[] {
  const args = ['ls-files', '-z', '--others', '--exclude-standard', '--directory', ...(which === 'ignored' ? ['--ignored'] : [])];
  return recordsOf(runGit(folder, args)).map((name) => join(folder, name.replace(/\/$/, '')));
}

export const isIgnored = (folder: string, path: string): boolean =>
  existsSync(path) && runGit(folder, ['check-ignore', '--quiet', '--', path]).output !== null;

export const isTracked = (folder: string, path: string): boolean =>
  recordsOf(runGit(folder, ['--literal-pathspecs', 'ls-files', '-z', '--', path])).length > 0;

/** Whether the tracked files of the working tree are those of the commit. */
export function equalsWorkingTree(repository: string, commit: string): boolean {
  const [one, other] = (runGit(repository, ['rev-parse', 'HEAD^{tree}', `${commit}^{tree}`]).output ?? '').split('\n');
  return one === other && runGit(repository, ['status', '--porcelain', '--untracked-files=no']).output === '';
}

/** The patterns of a sparse checkout, or null. */
export const sparsePatternsOf = (repository: string): string | null => runGit(repository, ['sparse-checkout', 'list']).output;
