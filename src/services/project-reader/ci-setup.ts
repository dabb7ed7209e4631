/** The steps that install and build the project in the working directory on a runner of GitHub Actions. */
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { readBackend } from './backends/backend.ts';
import { has } from './backends/stacks/stack.ts';
import { findWorkspace, type Package, readPackage, uses } from './workspaces.ts';

export interface CiStep {
  readonly name?: string;
  readonly uses?: string;
  readonly with?: { readonly [input: string]: string | number | boolean };
  readonly run?: string;
  readonly 'working-directory'?: string;
}

export interface CiSetup {
  readonly steps: readonly CiStep[];
  /** What the user still has to do, in sentences. */
  readonly missing: readonly string[];
}

function nodeInstallOf(root: string): string {
  if (has(root, 'pnpm-lock.yaml')) return 'corepack enable && pnpm install --frozen-lockfile';
  if (has(root, 'yarn.lock')) return `corepack enable && yarn install ${has(root, '.yarnrc.yml') ? '--immutable' : '--frozen-lockfile'}`;
  return has(root, 'package-lock.json') ? 'npm ci' : 'npm install';
}

/** The runner has Python, PHP and Java. It lacks Bundler, Python's package managers and the latest Go. */
function toolStepsFor(install: string, folder: string, hasRubyVersion: boolean): readonly CiStep[] {
  const [manager] = /\b(uv|poetry)\b/.exec(install) ?? [];
  if (manager !== undefined) return [{ run: `pipx install ${manager}` }];
  if (install.startsWith('go ')) return [{ uses: 'actions/setup-go@v6', with: { 'go-version-file': posix.join(folder, 'go.mod') } }];
  if (!install.startsWith('bundle ')) return [];
  // The action fails without a version. `ruby` means the latest stable version.
  return [{ uses: 'ruby/setup-ruby@v1', with: { 'working-directory': folder, ...(!hasRubyVersion && { 'ruby-version': 'ruby' }) } }];
}

/** The developer's virtual environment is not in the repository. */
const withVirtualEnvironment = (install: string): string => install.replace(/^(\S+)\/bin\/pip /, 'python3 -m venv $1 && $&');

/** The folder of the Python environment that the command `install` fills. */
const virtualEnvironmentOf = (install: string): string | undefined =>
  /\b(uv|poetry) /.test(install) ? '.venv' : /(\S+)\/bin\/pip /.exec(install)?.[1];

/** Whether the package takes Lightcone from a path that a runner does not have. `folder` is as in `findCiSetup`. */
function installsFromOutside(home: Package, folder: string): boolean {
  const source = String({ ...home.dependencies, ...home.devDependencies }.lightcone);
  const [, path] = /^(?:(?:git\+)?file:|link:|(?=[./]))(.+)/.exec(source) ?? [];
  return path !== undefined && (posix.isAbsolute(path) || posix.join(folder, home.folder, path).startsWith('../'));
}

/** `folder` is the working directory, from the root of the repository. With `hasCommand`, the service may be in any language. */
export function findCiSetup(folder: string, hasCommand: boolean): CiSetup {
  const runIn = (within: string, run: string): CiStep => {
    const path = posix.join(folder, within);
    return path === '.' ? { run } : { run, 'working-directory': path };
  };
  const [{ root }, own] = [findWorkspace(), readPackage('.')];
  const steps: CiStep[] = [{ uses: 'actions/setup-node@v6', with: { 'node-version': 24 } }, runIn(root, nodeInstallOf(root))];
  const missing: string[] = [];
  if (uses(own, 'prisma')) steps.push(runIn('.', 'npx prisma generate'));
  if (own.scripts?.build !== undefined) steps.push(runIn('.', 'npm run build'));
  const backend = hasCommand ? readBackend({}) : null;
  if (backend?.install !== undefined) {
    const hasRubyVersion = ['.ruby-version', '.tool-versions', 'mise.toml'].some((name) => has(backend.folder, name));
    steps.push(...toolStepsFor(backend.install, posix.join(folder, backend.folder), hasRubyVersion));
    steps.push(runIn(backend.folder, withVirtualEnvironment(backend.install)));
    // A definition that was written without the environment says `python3` or `gunicorn`, without a path.
    const environment = virtualEnvironmentOf(backend.install);
    if (environment !== undefined) steps.push(runIn(backend.folder, `echo "$PWD/${environment}/bin" >> "$GITHUB_PATH"`));
  } else if (hasCommand) missing.push('Add the steps that install and build your service: it has no network during the search.');
  const home = [own, readPackage(root)].find((candidate) => uses(candidate, 'lightcone'));
  if (home === undefined) missing.push('Add Lightcone to the devDependencies of package.json, so that the job installs it.');
  else if (installsFromOutside(home, folder))
    missing.push('Lightcone is installed from outside the repository. Commit its tarball and install that, so that the job finds it.');
  if (existsSync('.env')) missing.push('If .env is not in the repository, add a step that writes it with test values.');
  return { steps, missing };
}
