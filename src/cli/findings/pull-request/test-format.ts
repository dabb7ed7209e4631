/** Chooses the runner and the module system of a regression test, from its file name and the packages around it. */
import { readFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { usageError } from '../../shell/arguments.ts';
import { foldersUpFrom } from './repository.ts';

export interface NodeTestFormat {
  readonly runner: 'vitest' | 'jest' | 'mocha' | 'node';
  /** `compiled`: written with `import`, and run as CommonJS. */
  readonly modules: 'esm' | 'commonjs' | 'compiled';
}

interface Package {
  readonly type?: string;
  readonly scripts?: { readonly test?: string };
  readonly dependencies?: object;
  readonly devDependencies?: object;
}

/** Null if it is absent or damaged. The module `project-reader` has a reader too, but loading it would delay every simulation. */
function readPackage(folder: string): Package | null {
  return attempt(() => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Package | null) ?? null;
}

const uses = (home: Package, name: string): boolean => name in { ...home.dependencies, ...home.devDependencies };

const RUNNERS = ['vitest', 'jest', 'mocha'] as const;
const COMPILERS = ['ts-node', 'ts-mocha', 'tsx', '@swc-node/register', '@babel/register'];

/** A project may have several runners installed, so its test script decides first. */
function runnerOf(home: Package): NodeTestFormat['runner'] | undefined {
  const script = home.scripts?.test ?? '';
  if (/\s--test(\s|$)/.test(script)) return 'node';
  return RUNNERS.find((name) => script.split(/\W+/).includes(name)) ?? RUNNERS.find((name) => uses(home, name));
}

function modulesOf(extension: string, runner: NodeTestFormat['runner'], packages: readonly Package[]): NodeTestFormat['modules'] {
  if (runner === 'vitest' || extension.startsWith('.m')) return 'esm';
  const isModule = packages[0]?.type === 'module' && !extension.startsWith('.c');
  const hasVmModules = packages.some(({ scripts = {} }) => JSON.stringify(scripts).includes('experimental-vm-modules'));
  if (isModule && (runner !== 'jest' || hasVmModules)) return 'esm';
  const hasCompiler = runner === 'jest' || packages.some((home) => COMPILERS.some((name) => uses(home, name)));
  // Without its compiler, `node --test` would take a file with `import` for an ES module.
  return extension.endsWith('ts') && hasCompiler && runner !== 'node' ? 'compiled' : 'commonjs';
}

/** Throws LC_USAGE for a name that nothing would run. */
export function testFormatOf(path: string): NodeTestFormat | 'shell' {
  const extension = extname(path);
  if (extension === '.sh') return 'shell';
  if (!/^\.[cm]?[jt]s$/.test(extension))
    throw usageError(`--write-test cannot write ${path}: end the name with .js or .ts for a test in Node.js, or with .sh for a script`, {
      path,
    });
  const packages = foldersUpFrom(dirname(path)).flatMap((folder) => readPackage(folder) ?? []);
  const runner = packages.map(runnerOf).find((each) => each !== undefined) ?? 'node';
  if (runner === 'vitest' && extension.startsWith('.c'))
    throw usageError(`--write-test cannot write ${path}, because CommonJS cannot load Vitest: end the name with .js or .ts`, { path });
  return { runner, modules: modulesOf(extension, runner, packages) };
}
