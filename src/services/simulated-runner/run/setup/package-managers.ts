/** What npm, pnpm and Yarn do with a script of `package.json`, or with the program of an installed package. */
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseManagerCommand } from '../../../../base/node/launchers.ts';
import { shellWord } from '../../../../verdicts/report/index.ts';
import { ancestorsOf } from '../releases/paths.ts';
import { loadsTestData } from './seed-names.ts';
import { CommandError, type Launcher, type Shell, type Work } from './work.ts';

export interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly scripts?: { readonly [name: string]: string };
  readonly config?: { readonly [name: string]: unknown };
  readonly prisma?: { readonly schema?: string; readonly seed?: string };
}

/** The nearest `package.json`. Without one, the folder itself with an empty manifest. */
export function packageAt(start: string): { readonly folder: string; readonly manifest: Manifest } {
  const folder = ancestorsOf(start).find((one) => existsSync(join(one, 'package.json')));
  if (folder === undefined) return { folder: start, manifest: {} };
  const path = join(folder, 'package.json');
  try {
    return { folder, manifest: JSON.parse(readFileSync(path, 'utf8').replace(/^\uFEFF/, '')) as Manifest };
  } catch (error) {
    throw new CommandError(`${path} cannot be read: ${(error as Error).message}`, 'correct that file');
  }
}

const scriptsAt = (folder: string): ReadonlyMap<string, string> => new Map(Object.entries(packageAt(folder).manifest.scripts ?? {}));

function* runPackageScript(name: string, args: readonly string[], shell: Shell): Work {
  const { folder, manifest } = packageAt(shell.cwd);
  const scripts = scriptsAt(folder);
  if (!scripts.has(name)) {
    const known = scripts.size === 0 ? '' : `; it has: ${[...scripts.keys()].join(', ')}`;
    throw new CommandError(`${join(folder, 'package.json')} has no script "${name}"${known}`, 'correct the name, or set `cwd`');
  }
  const variables = {
    INIT_CWD: shell.cwd,
    npm_package_name: manifest.name ?? '',
    npm_package_version: manifest.version ?? '',
    ...Object.fromEntries(Object.entries(manifest.config ?? {}).map(([key, value]) => [`npm_package_config_${key}`, String(value)])),
  };
  for (const event of [`pre${name}`, name, `post${name}`].filter((one) => scripts.has(one))) {
    const text = [scripts.get(event), ...(event === name ? args.map(shellWord) : [])].join(' ');
    const failure = yield* shell.runScript(text, {
      ...shell,
      cwd: folder,
      isWithinSeed: loadsTestData(name, shell.isWithinSeed),
      env: { ...shell.env, ...variables, npm_lifecycle_event: event },
    });
    if (failure !== null) return failure;
  }
  return null;
}

function* runPackageManager(args: readonly string[], first: Shell, manager: string): Work {
  const { kind, words, folders, workspace, env } = parseManagerCommand(manager, args);
  if (workspace !== undefined)
    throw new CommandError(`it chooses a workspace with ${workspace.option}`, "leave that out, and set `cwd` to the workspace's folder");
  const shell = { ...first, cwd: resolve(first.cwd, ...folders), env: { ...first.env, ...env } };
  const [name = '', ...rest] = words;
  // The installed program runs, whatever version is asked for: nothing is downloaded.
  if (kind === 'program') return yield* shell.runWords([name.replace(/^@mikro-orm\/cli$/, 'mikro-orm'), ...rest], shell);
  if (kind === 'install') {
    shell.note(`skipped \`${manager} ${name}\`, since a setup installs nothing`);
    return null;
  }
  const isScript = scriptsAt(shell.cwd).has(name);
  if (!isScript && args.includes('--if-present')) {
    shell.note(`found no script "${name}"`);
    return null;
  }
  if (!isScript && manager !== 'npm' && !name.includes(':')) return yield* shell.runWords([name, ...rest], shell);
  return yield* runPackageScript(name, manager !== 'npm' && rest[0] === '--' ? rest.slice(1) : rest, shell);
}

/** `run-s` and `npm-run-all`. Scripts that would run in parallel run one after another. */
function* runAll(args: readonly string[], shell: Shell): Work {
  for (const task of args.filter((arg) => !arg.startsWith('-'))) {
    const [pattern = '', ...rest] = task.split(/\s+/);
    const source = pattern.replace(/\*\*|\W/g, (part) => (part === '**' ? '.*' : part === '*' ? '[^:]*' : `\\${part}`));
    const matches = [...scriptsAt(shell.cwd).keys()].filter((name) => new RegExp(`^${source}$`).test(name));
    for (const name of matches.length === 0 ? [pattern] : matches) {
      const failure = yield* runPackageScript(name, rest[0] === '--' ? rest.slice(1) : rest, shell);
      if (failure !== null) return failure;
    }
  }
  return null;
}

export const packageManagers: { readonly [name: string]: Launcher } = {
  npm: runPackageManager,
  pnpm: runPackageManager,
  yarn: runPackageManager,
  npx: runPackageManager,
  pnpx: runPackageManager,
  'run-s': runAll,
  'run-p': runAll,
  'npm-run-all': runAll,
};
