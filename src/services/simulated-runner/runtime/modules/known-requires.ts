/**
 * A large service calls `require` ten thousand times as it starts, and it starts several times in each run. Node.js would resolve each
 * request and read each file through all hooks again. So what an earlier process got is given to Node.js with the request, and Node.js
 * still makes and evaluates the module. Versions of Node.js that take no such answer find the module as usual.
 */
import nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';
import { fileSystemOf } from '../disk/file-system.ts';
import { current, type Life, outside } from '../process/life.ts';
import { requireInternal } from '../process/node-builtins.ts';
import { hasHadModuleHooks } from './module-hooks.ts';
import { cachePrefixOf } from './tsx-process.ts';
import { isProjectFile } from './typescript-project.ts';

interface CommonJsModule {
  readonly id: string;
  readonly filename: string | null;
  readonly path: string;
  readonly paths?: readonly string[];
  readonly loaded: boolean;
  readonly exports: unknown;
  readonly children?: CommonJsModule[];
}

interface Loader {
  readonly _cache: { readonly [path: string]: CommonJsModule | undefined };
  readonly _resolveFilename: unknown;
  readonly _findPath: unknown;
  _load(request: string, parent?: CommonJsModule | null, isMain?: boolean, options?: object): unknown;
}

interface KnownFile {
  readonly resolved: { readonly url: string; readonly filename: string };
  /** Only of a package's file that is neither compiled nor an ES module. */
  readonly source: string | undefined;
}

interface KnownRequest {
  readonly file: KnownFile;
  /** The folders in which a package was looked for. Null for a path. */
  readonly searched: readonly string[] | null;
}

/** By the folder of the requiring module, and by what it asks for. */
const requests = new Map<string, Map<string, KnownRequest>>();
const files = new Map<string, KnownFile>();

export function forgetRequires(): void {
  requests.clear();
  files.clear();
}

const loader = nodeModule as unknown as Loader;

const isSameList = (known: readonly string[], given: readonly string[] = []): boolean =>
  known.length === given.length && known.every((path, i) => path === given[i]);

/** Also notes that the node has read the file. */
function readsHostFile(life: Life, path: string): boolean {
  const { disk } = fileSystemOf(life);
  return outside(() => disk.read(path)) === path;
}

function sourceOf(module: CommonJsModule, filename: string): string | undefined {
  const { kModuleSource } = requireInternal<{ readonly kModuleSource: symbol }>('internal/modules/cjs/loader');
  const source: unknown = kModuleSource === undefined ? undefined : Reflect.get(module, kModuleSource);
  return typeof source === 'string' && !isProjectFile(filename) && /\.(c?js|json)$/.test(filename) ? source : undefined;
}

/** `url` is what the simulator's hook has seen. Another hook may have changed it, so it must be the module that `require` has returned. */
function remember(life: Life, request: string, parent: CommonJsModule, url: string, exported: unknown): void {
  if (!url.startsWith('file:')) return;
  const filename = fileURLToPath(url);
  const module = loader._cache[filename];
  if (module?.loaded !== true || module.exports !== exported || !readsHostFile(life, filename)) return;
  const file = files.get(url) ?? { resolved: { url, filename }, source: sourceOf(module, filename) };
  files.set(url, file);
  const searched = /^\.\.?(\/|$)|^\//.test(request) ? null : [...(parent.paths ?? [])];
  requests.set(parent.path, (requests.get(parent.path) ?? new Map()).set(cachePrefixOf(life) + request, { file, searched }));
}

/** `beforeLoad` stands in for the hook that Node.js does not call when it is given the source. */
export function reuseRequires(beforeLoad: (url: string) => void): void {
  const { _load: load, _resolveFilename: resolveFilename, _findPath: findPath } = loader;
  const takesSource = String(load).includes('internalOptions.source');
  const resolvesAsUsual = (life: Life): boolean =>
    loader._resolveFilename === resolveFilename && loader._findPath === findPath && !hasHadModuleHooks(life);
  /** Receives the URL of the request that Node.js is resolving. */
  let resolving: { url?: string } | null = null;
  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      const own = resolving;
      resolving = null;
      const found = next(specifier, context);
      if (own !== null) own.url = found.url;
      return found;
    },
  });
  loader._load = function (request, parent, isMain, options) {
    const life = current();
    if (life === null || !parent || parent.id !== parent.filename || options !== undefined || !resolvesAsUsual(life))
      return load.call(this, request, parent, isMain, options);
    const known = requests.get(parent.path)?.get(cachePrefixOf(life) + request);
    if (known !== undefined && (known.searched === null || isSameList(known.searched, parent.paths))) {
      const { resolved, source } = known.file;
      const cached = loader._cache[resolved.filename];
      if (cached?.loaded === true) {
        if (parent.children?.includes(cached) === false) parent.children.push(cached);
        return cached.exports;
      }
      if (readsHostFile(life, resolved.filename)) {
        if (cached === undefined && source !== undefined && takesSource) beforeLoad(resolved.url);
        return load.call(this, request, parent, isMain, cached === undefined ? known.file : undefined);
      }
    }
    const own: { url?: string } = {};
    resolving = own;
    try {
      const exported = load.call(this, request, parent, isMain);
      if (own.url !== undefined && resolvesAsUsual(life)) remember(life, request, parent, own.url, exported);
      return exported;
    } finally {
      resolving = null;
    }
  };
}
