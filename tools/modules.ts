/**
 * The modules of the project and their layers. A module imports only the public API of modules in lower layers. The tidy
 * test enforces this rule, and the table in ARCHITECTURE.md is generated from this file.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * The layer of each module. Each folder of `protocols` is a module, and none imports another. What
 * checks a module with the simulation stands in its folder `verify`, which is a module of its own. So is the
 * folder `node`, in which a pure module keeps its I/O.
 */
export const layers: { readonly [module: string]: number } = {
  core: 0,
  'cache-folder': 0,
  'real-time': 0,
  'lazy-packages': 0,
  'optional-files': 0,
  redaction: 0,
  'route-words': 0,
  'shell-words': 0,
  timeout: 0,
  clocks: 1,
  'server-addresses': 1,
  trace: 1,
  scenario: 1,
  ordering: 1,
  'durable-write': 1,
  'file-lock': 1,
  'input-file': 1,
  'store/messages': 1,
  'store/etcd': 2,
  'store/state': 2,
  planner: 2,
  protocols: 2,
  crdt: 2,
  checkers: 2,
  workloads: 2,
  report: 3,
  crypto: 3,
  events: 3,
  nemesis: 3,
  documents: 3,
  sync: 3,
  'planner/node': 3,
  simulation: 4,
  host: 4,
  systems: 4,
  'report/node': 4,
  'simulation/node': 5,
  'ordering/verify': 5,
  'vote-http': 5,
  membership: 5,
  'store/member': 5,
  'store/client': 5,
  monitor: 5,
  traffic: 5,
  contents: 6,
  verify: 6,
  recovery: 6,
  runner: 6,
  'store/server': 6,
  'store/verify': 7,
  experiments: 7,
  comparison: 8,
  recording: 8,
  catalog: 8,
  cases: 8,
  exercises: 8,
  programs: 9,
  processes: 9,
  project: 10,
  validator: 11,
  cli: 12,
  api: 12,
};

/** The top folders of a module that has layers of its own, highest first. Each imports only from those after it, types included. */
export const FOLDER_LAYERS: { readonly [module: string]: readonly string[] } = {
  programs: ['search', 'real', 'explanation', 'run', 'definition', 'faults', 'databases', 'runtime'],
};

/** The serial comparison and the modules below it. They serve every runner, so none imports the simulator, not even through another module. */
export const WITHOUT_SIMULATOR: readonly string[] = ['comparison', 'recording', 'experiments', 'contents', 'traffic'];

/** Folders whose subfolders are the modules. */
const groups: ReadonlySet<string> = new Set(['protocols', 'store']);

/** Modules without I/O, a clock or randomness. They run in a browser, and their runs can be repeated exactly. */
export const pureModules: ReadonlySet<string> = new Set([
  'core',
  'shell-words',
  'clocks',
  'trace',
  'scenario',
  'ordering',
  'planner',
  'protocols',
  'crdt',
  'checkers',
  'workloads',
  'report',
  'simulation',
  'catalog',
  'cases',
  'exercises',
  'store/messages',
  'store/state',
  'store/verify',
]);

export const isPure = (module: string): boolean =>
  pureModules.has(module) || (!module.endsWith('/node') && pureModules.has(module.split('/')[0] ?? module));

/** `protocols` for `protocols/raft`, `verify` for `protocols/raft/verify`, else the module itself. */
const kindOf = (module: string): string => (module.endsWith('/verify') ? 'verify' : (module.split('/')[0] ?? module));

/** -1: the module has none. */
export const layerOf = (module: string): number => layers[module] ?? layers[kindOf(module)] ?? -1;

/** The module of a file, by its path relative to the repository: `core`, `protocols/raft`, ... or null outside src. */
export function moduleOf(path: string): string | null {
  const parts = path.split(sep).join('/').split('/');
  if (parts[0] !== 'src' || parts.length < 3) return null;
  const depth = groups.has(parts[1] ?? '') ? 3 : 2;
  if (parts.length <= depth) return null;
  return parts.slice(1, (parts[depth] === 'verify' || parts[depth] === 'node') && parts.length > depth + 1 ? depth + 1 : depth).join('/');
}

/** The modules that exist, by layer and name. */
export function builtModules(): string[] {
  const folders = (path: string): string[] =>
    existsSync(path)
      ? readdirSync(path, { withFileTypes: true })
          .filter((entry) => entry.isDirectory() && readdirSync(join(path, entry.name)).length > 0)
          .map((entry) => entry.name)
      : [];
  const modules = folders(join(root, 'src')).flatMap((name) =>
    groups.has(name) ? folders(join(root, 'src', name)).map((part) => `${name}/${part}`) : [name],
  );
  return modules.sort((a, b) => layerOf(a) - layerOf(b) || (a < b ? -1 : 1));
}
