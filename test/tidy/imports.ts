/** Rules for imports: a module imports only the public API of modules in lower layers. Tests obey only the order of the top folders. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FOLDER_LAYERS, layerOf, moduleOf, PLAIN_FILE_MODULES, rankOf, root, WITHOUT_SIMULATOR } from '../../tools/modules.ts';
import type { Rule } from './rule.ts';
import { importsOf, resolveImport, type SourceFile } from './source.ts';

type Packages = { readonly [name: string]: string };
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  dependencies?: Packages;
  peerDependencies?: Packages;
  sideEffects: readonly string[];
};
/** Those that a user may install beside us, too. */
const dependencies: Packages = { ...manifest.dependencies, ...manifest.peerDependencies };

/** The modules that the module's own code (not its tests) imports. */
export function usedModules(files: readonly SourceFile[], module: string): Set<string> {
  const used = new Set<string>();
  for (const file of files) {
    if (file.module !== module || file.kind === 'test') continue;
    for (const { from } of importsOf(file)) {
      const other = moduleOf(resolveImport(file, from) ?? '');
      if (other !== null && other !== module) used.add(other);
    }
  }
  return used;
}

/** `@scope/name/path` is of package `@scope/name`. */
const packageOf = (from: string): string =>
  from
    .split('/')
    .slice(0, from.startsWith('@') ? 2 : 1)
    .join('/');

/** The entry of a module's own folder that holds the file, or the file itself. */
const subfolderOf = (path: string): string => path.slice(`src/${moduleOf(path)}/`.length).split('/')[0] as string;

const SIMULATOR_FOLDERS = ['src/cli/simulate/', 'src/services/simulated-runner/', 'src/simulator/'];

/** The folders that each folder of `cli` must not import. `check` itself has to recognise a protocol, in order to refuse it. */
const FORBIDDEN_IN_CLI: { readonly [folder: string]: readonly string[] } = {
  'src/cli/check/': ['src/cli/simulate/'],
  'src/cli/check/program/': SIMULATOR_FOLDERS,
  'src/cli/findings/': SIMULATOR_FOLDERS,
  'src/cli/record/': SIMULATOR_FOLDERS,
};

export const importRules: readonly Rule[] = [
  {
    name: 'layer',
    instead: 'import only from lower layers; move shared code to a lower layer, or combine the modules in a higher one',
    check(file, complain) {
      if (file.module === null || file.kind === 'test' || file.kind === 'testing') return;
      for (const { from, at } of importsOf(file)) {
        const other = moduleOf(resolveImport(file, from) ?? '');
        if (other === null || other === file.module) continue;
        if (layerOf(other) >= layerOf(file.module))
          complain(at, `${file.module} (layer ${layerOf(file.module)}) imports ${other} (layer ${layerOf(other)})`);
      }
    },
  },
  {
    name: 'no-simulator',
    instead: 'ask for it through `Runner` or `Stage` of src/services/experiments, and implement that in src/services/simulated-runner',
    check(file, complain) {
      if (!WITHOUT_SIMULATOR.includes(file.module ?? '')) return;
      for (const { from, at } of importsOf(file)) {
        const other = moduleOf(resolveImport(file, from) ?? '');
        if (other === null || WITHOUT_SIMULATOR.includes(other)) continue;
        // Any module of a higher layer may come to import the simulator.
        if (other === 'simulator' || layerOf(other) > layerOf('simulator')) complain(at, `${file.module} imports ${other}`);
      }
    },
  },
  {
    name: 'cli-folder',
    instead: 'move what the commands share to src/cli/findings, and what the runners share to src/services/findings',
    check(file, complain) {
      if (file.kind === 'test') return;
      const forbidden = Object.entries(FORBIDDEN_IN_CLI).flatMap(([folder, others]) => (file.path.startsWith(folder) ? others : []));
      for (const { from, at } of importsOf(file)) {
        const path = resolveImport(file, from);
        if (forbidden.some((folder) => path?.startsWith(folder))) complain(at, `import of ${path}`);
      }
    },
  },
  {
    name: 'folder-layer',
    instead: 'import only from lower folders (FOLDER_LAYERS in tools/modules.ts); move the idea to the folder where it belongs',
    check(file, complain) {
      const layers = FOLDER_LAYERS[file.module ?? ''];
      if (layers === undefined || file.kind !== 'source') return;
      const folder = subfolderOf(file.path);
      if (!layers.includes(folder)) return complain(0, `${folder} has no layer`);
      for (const { from, at } of importsOf(file)) {
        const path = resolveImport(file, from);
        if (path === null || moduleOf(path) !== file.module) continue;
        const other = subfolderOf(path);
        if (layers.indexOf(other) < layers.indexOf(folder)) complain(at, `${folder} imports ${other}`);
      }
    },
  },
  {
    name: 'public-api',
    instead: "import from the module's index.ts (tests: or its testing.ts)",
    check(file, complain) {
      for (const { from, at } of importsOf(file)) {
        const path = resolveImport(file, from);
        const other = moduleOf(path ?? '');
        if (path === null || other === null || other === file.module || PLAIN_FILE_MODULES.includes(other)) continue;
        // Public APIs of their own: not everybody has Yjs, or Node.js.
        const allowed = [
          `src/${other}/index.ts`,
          'src/libraries/crdt-sync/yjs.ts',
          'src/libraries/crdt-sync/node.ts',
          'src/clusters/suites/vitest.ts',
        ];
        if (file.kind === 'test' || file.kind === 'testing') allowed.push(`src/${other}/testing.ts`, `src/${other}/main.ts`);
        if (!allowed.includes(path)) complain(at, `import of ${path}`);
      }
    },
  },
  {
    name: 'outside',
    instead: 'code of a module is in src, and imports only from src',
    check(file, complain) {
      if (file.module === null || file.kind === 'test') return;
      for (const { from, at } of importsOf(file)) {
        const path = resolveImport(file, from);
        if (path !== null && !path.startsWith('src/')) complain(at, `import of ${path}`);
      }
    },
  },
  {
    name: 'package',
    instead: 'use a dependency named in docs/decisions/dependencies.md; development packages stay with tests and tools',
    check(file, complain) {
      if (file.module === null || file.kind === 'test') return;
      for (const { from, at } of importsOf(file)) {
        if (!/^(\.|node:)/.test(from) && dependencies[packageOf(from)] === undefined) complain(at, `import of ${from}`);
      }
    },
  },
  {
    name: 'test-only',
    instead: 'what only tests need stays with the tests',
    check(file, complain) {
      if (file.kind !== 'source' && file.kind !== 'api') return;
      for (const { from, at } of importsOf(file)) {
        if (/\.(test|ci|campaign|soak|bench)\.ts$|\/testing(\.ts$|\/)/.test(from)) complain(at, `import of ${from}`);
      }
    },
  },
];

/** The imports of a later top folder, including those that a test makes through files of `test` and `tools`. */
export function upwardImports(files: readonly SourceFile[]): string[] {
  const targets = new Map(files.map((file) => [file.path, importsOf(file).flatMap(({ from }) => resolveImport(file, from) ?? [])]));
  return files.flatMap(({ path, module }) => {
    if (module === null) return [];
    const reached = new Set(targets.get(path));
    for (const target of reached) if (moduleOf(target) === null) for (const next of targets.get(target) ?? []) reached.add(next);
    return [...reached].filter((target) => rankOf(moduleOf(target) ?? '') > rankOf(module)).map((target) => `${path} -> ${target}`);
  });
}

/** Files of modules that no file imports: they are dead, or missing from the public API. */
export function neverImported(files: readonly SourceFile[]): string[] {
  const imported = new Set(files.flatMap((file) => importsOf(file).map(({ from }) => resolveImport(file, from))));
  // The types of a package are used where the package is.
  const packages = new Set(files.flatMap((file) => importsOf(file).map(({ from }) => from)));
  for (const file of files) {
    const [, name = ''] = /^declare module '([^']+)'/m.exec(file.text) ?? [];
    if (file.path.endsWith('.d.ts') && packages.has(name)) imported.add(file.path);
  }
  // What a thread or process of its own runs is named in package.json, not imported.
  const scripts = manifest.sideEffects.map((path) => path.replace('./dist/', 'src/').replace(/\.js$/, '.ts'));
  const entry = (file: SourceFile): boolean => file.kind === 'api' || file.kind === 'test' || scripts.includes(file.path);
  return files.filter((file) => file.module !== null && !entry(file) && !imported.has(file.path)).map((file) => file.path);
}

/** Rings of files that import each other's values; type-only imports vanish and do not count. */
export function importRings(files: readonly SourceFile[]): string[][] {
  const next = new Map(
    files.map((file) => [file.path, importsOf(file).flatMap(({ from, typeOnly }) => (typeOnly ? [] : (resolveImport(file, from) ?? [])))]),
  );
  const done = new Set<string>();
  const rings: string[][] = [];
  const visit = (path: string, trail: readonly string[]): void => {
    const at = trail.indexOf(path);
    if (at >= 0) rings.push([...trail.slice(at), path]);
    if (at >= 0 || done.has(path)) return;
    for (const other of next.get(path) ?? []) visit(other, [...trail, path]);
    done.add(path);
  };
  for (const path of next.keys()) visit(path, []);
  return rings;
}
