/**
 * Decides which source files share a chunk. Files share one if they are in the same module, the same entries load them, they
 * load the same packages, and no separate file lies between them. So no entry loads a file or package that it does not load from
 * the sources. Chunks have no import cycles, because each of these properties changes in only one direction along an import.
 */
import { FOLDER_LAYERS, moduleOf } from '../modules.ts';

export interface Graph {
  /** The static imports of each file. Files are paths like `src/base/core/index.ts`; every other import is a package. */
  readonly imports: ReadonlyMap<string, readonly string[]>;
  /** Entry points, scripts, and the targets of `import()`. */
  readonly entries: readonly string[];
  /** Whether a file must be a chunk of its own, under its own name. */
  readonly isSeparate: (path: string) => boolean;
}

/** No user's bundler takes a part of these modules. `name` is a path below `dist`. */
export const isUsedWhole = (name: string): boolean => /^(services|cli|production\/recover)(\/|$)/.test(name);

/** The folder of a file's chunk, below `dist`: its module, or its layer in a module that has layers. */
export function chunkFolderOf(path: string): string {
  const module = moduleOf(path);
  if (module === null) throw new Error(`${path} is in no module`);
  const [top = ''] = path.slice(`src/${module}/`.length).split('/');
  return FOLDER_LAYERS[module]?.includes(top) ? `${module}/${top}` : module;
}

/** `src/base/core/index.ts` is `base/core/index`. */
export const outputNameOf = (path: string): string => path.slice('src/'.length, -'.ts'.length);

function loadedBy(path: string, { imports }: Graph): ReadonlySet<string> {
  const loaded = new Set([path]);
  for (const file of loaded) for (const target of imports.get(file) ?? []) loaded.add(target);
  return loaded;
}

/** For each file, the most separate files of its folder that lie on one chain of imports from it. */
function depthsIn({ imports, isSeparate }: Graph): (path: string) => number {
  const depths = new Map<string, number>();
  const depthOf = (path: string): number => {
    if (!depths.has(path)) {
      const targets = (imports.get(path) ?? []).filter((target) => imports.has(target) && chunkFolderOf(target) === chunkFolderOf(path));
      depths.set(path, Math.max(0, ...targets.map(depthOf)) + (isSeparate(path) ? 1 : 0));
    }
    return depths.get(path) as number;
  };
  return depthOf;
}

/** The name of each file's chunk, below `dist` and without an extension. */
export function partition(graph: Graph): ReadonlyMap<string, string> {
  const loadedByEntries = graph.entries.map((entry) => loadedBy(entry, graph));
  const depthOf = depthsIn(graph);
  const isPackage = (target: string): boolean => !graph.imports.has(target) && !target.startsWith('node:');
  const keysOfFolders = new Map<string, string[]>();
  const nameOf = (path: string): string => {
    if (graph.isSeparate(path)) return outputNameOf(path);
    const folder = chunkFolderOf(path);
    const packages = isUsedWhole(folder) ? [] : [...loadedBy(path, graph)].filter(isPackage).sort();
    const key = JSON.stringify([loadedByEntries.map((loaded) => loaded.has(path)), packages, depthOf(path)]);
    const keys = keysOfFolders.get(folder) ?? [];
    keysOfFolders.set(folder, keys);
    if (!keys.includes(key)) keys.push(key);
    return `${folder}/chunk-${keys.indexOf(key) + 1}`;
  };
  return new Map([...graph.imports.keys()].sort().map((path) => [path, nameOf(path)]));
}
