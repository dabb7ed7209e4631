/** Writes the files of a commit into a folder, as a checkout would. `git archive` would drop those marked `export-ignore`. */
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { shortPath } from '../../../definition/index.ts';
import { commitOf, recordsOf, runGit } from './git.ts';

const SUBMODULE_MODE = '160000';
const LFS_POINTER = /^version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\noid sha256:([\da-f]{64})/;
/** A sparse checkout stays sparse: a partial clone would otherwise download all that the working tree leaves out. */
const SETTINGS = ['index.sparse=false', 'core.splitIndex=false', 'core.symlinks=true'];

export interface Export {
  readonly repository: string;
  readonly commit: string;
  readonly target: string;
  /** A file outside the repository, in place of its index. */
  readonly index: string;
  readonly label: string;
}

function checkOut({ repository, commit, target, index, label }: Export): void {
  mkdirSync(target, { recursive: true });
  const args = [...SETTINGS.flatMap((setting) => ['-c', setting]), `--work-tree=${target}`];
  const variables = { GIT_INDEX_FILE: index };
  const { output, error } = runGit(repository, [...args, 'read-tree', '--reset', '-u', '--no-recurse-submodules', commit], variables);
  rmSync(index, { force: true });
  if (output !== null) return;
  const advice = 'fetch what the clone lacks, or name a folder with that release';
  throw new LightconeError('LC_ENVIRONMENT', `git cannot check out the previous release ${label} (${error}): ${advice}`, { commit });
}

function exportSubmodule(parent: Export, path: string, commit: string): readonly string[] {
  const repository = join(parent.repository, path);
  const name = shortPath(repository);
  if (!existsSync(join(repository, '.git'))) return [`Its submodule ${name} is empty, because the working tree has not checked it out.`];
  if (commitOf(repository, commit) !== undefined) return exportCommit({ ...parent, repository, commit, target: join(parent.target, path) });
  throw new LightconeError(
    'LC_ENVIRONMENT',
    `the previous release ${parent.label} needs a commit that the submodule ${name} lacks: run \`git -C ${name} fetch origin ${commit}\``,
    { commit },
  );
}

/** Without git-lfs, a checkout leaves pointers. The working tree may have the same content. */
function resolvePointer({ repository, target }: Export, path: string): readonly string[] {
  const [exported, current] = [join(target, path), join(repository, path)];
  const hash = statSync(exported).size < 1024 ? LFS_POINTER.exec(readFileSync(exported, 'utf8'))?.[1] : undefined;
  if (hash === undefined) return [];
  if (!existsSync(current) || createHash('sha256').update(readFileSync(current)).digest('hex') !== hash) return [shortPath(current)];
  copyFileSync(current, exported);
  return [];
}

/** Returns what the output has to say about missing parts. Throws LC_ENVIRONMENT. */
export function exportCommit(job: Export): readonly string[] {
  checkOut(job);
  const entries = recordsOf(runGit(job.repository, ['ls-tree', '-r', '-z', job.commit])).map((record) => {
    const [, mode = '', object = '', path = ''] = /^(\d+) \w+ (\w+)\t(.*)$/s.exec(record) ?? [];
    return { mode, object, path };
  });
  const files = entries
    .filter(({ mode }) => mode.startsWith('100'))
    .map(({ path }) => path)
    .filter((path) => existsSync(join(job.target, path)));
  const usesLfs = files.some(
    (path) => path.endsWith('.gitattributes') && readFileSync(join(job.target, path), 'utf8').includes('filter=lfs'),
  );
  const pointers = usesLfs ? files.flatMap((path) => resolvePointer(job, path)) : [];
  const others = pointers.length > 1 ? ` and ${pointers.length - 1} more` : '';
  return [
    ...(pointers.length === 0 ? [] : [`It has only a Git LFS pointer for ${pointers[0]}${others}: \`git lfs install\` gets the content.`]),
    ...entries.filter(({ mode }) => mode === SUBMODULE_MODE).flatMap(({ path, object }) => exportSubmodule(job, path, object)),
  ];
}
