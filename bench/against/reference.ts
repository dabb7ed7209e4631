/**
 * The other side of `--against REF`: that commit, exported, installed and built once in a cache folder. Before each run it gets
 * this checkout's benchmarks and workloads, so that the two sides differ only in the product.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join } from 'node:path';
import { LightconeError } from '../../src/base/core/index.ts';
import { root } from '../../tools/modules.ts';
import { runTool } from '../command/run-tool.ts';
import { linkFormerFolders } from './former-folders.ts';

/** What the benchmarks run and drive the product with. */
const WORKLOADS = ['bench', 'examples', 'test/support', 'tools/drills', 'tools/soaks', 'web/browser.ts', 'web/testing-reports.ts'];

/** Returns the full hash of a commit of the repository in `checkout`. */
export function resolveCommit(ref: string, checkout = root): string {
  const git = (...args: string[]) => spawnSync('git', args, { cwd: checkout, encoding: 'utf8' });
  const repository = git('rev-parse', '--git-dir');
  if (repository.error !== undefined) throw new LightconeError('LC_ENVIRONMENT', '--against needs git, which is not on PATH: install it.');
  if (repository.status !== 0)
    throw new LightconeError('LC_ENVIRONMENT', `--against needs a git repository, and git sees none in ${checkout}: run it in a clone.`);
  const { status, stdout } = git('rev-parse', '--verify', '--quiet', '--end-of-options', `${ref}^{commit}`);
  if (status !== 0)
    throw new LightconeError('LC_USAGE', `--against ${JSON.stringify(ref)} is not a commit of this repository: correct it, or fetch it.`);
  return stdout.trim();
}

function build(commit: string, tree: string): void {
  rmSync(tree, { recursive: true, force: true });
  mkdirSync(tree, { recursive: true });
  const archive = join(tree, 'sources.tar');
  runTool('git', ['archive', '--output', archive, commit], root);
  runTool('tar', ['-xf', archive], tree);
  rmSync(archive);
  runTool('npm', ['ci', '--no-audit', '--no-fund'], tree);
  runTool('npm', ['run', 'build'], tree);
}

/** Returns the folder of the built commit. */
export function prepareReference(commit: string): string {
  const tree = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'lightcone', 'against', commit);
  // Written last, so that an interrupted build is repeated.
  const marker = join(tree, '.built');
  if (!existsSync(marker)) {
    console.log(`building ${commit.slice(0, 8)} once, in ${tree}`);
    build(commit, tree);
    writeFileSync(marker, '');
  }
  linkFormerFolders(tree);
  for (const path of WORKLOADS) {
    rmSync(join(tree, path), { recursive: true, force: true });
    cpSync(join(root, path), join(tree, path), { recursive: true, filter: (source) => basename(source) !== 'node_modules' });
  }
  return tree;
}
