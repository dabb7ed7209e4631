/**
 * Gives each process its own caches in Node's module loaders, and so its own module instances, which are collected with it.
 * Node.js itself still links and evaluates, so the semantics are its own. A module has the same URL and source in every process,
 * so V8 compiles it once: all instances share the bytecode.
 */

import nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';
import { fileSystemOf } from '../disk/file-system.ts';
import { current, type Life, onSwitch, outside, perLife } from '../process/life.ts';
import { hasModuleHooks } from './module-hooks.ts';
import { findNodeLoaders, type NodeLoaders, type Resolved } from './node-loader.ts';
import { cachePrefixOf } from './tsx-process.ts';

const commonJs = nodeModule as unknown as { _cache: { [path: string]: unknown } };

/** The module of that path, once somebody has asked for it by `require`. */
export const loadedByRequire = (path: string): unknown => commonJs._cache[path];

const sharedPathsOf = perLife(() => new Map<string, boolean>());

/** Whether the process finds the host's file at this URL, and not one that its node has written or removed. */
function findsHostFile(life: Life, url: string): boolean {
  const known = sharedPathsOf(life);
  if (known.get(url) !== true) {
    const path = fileURLToPath(url);
    known.set(url, outside(() => fileSystemOf(life).disk.find(path)) === path);
  }
  return known.get(url) === true;
}

type Resolutions = Map<string | undefined, Map<string, Resolved>>;

/** Imports that lead to files of the host, by importer. All processes use them. */
const sharedResolutions: Resolutions = new Map();
const ownResolutionsOf = perLife((): Resolutions => new Map());

export const forgetResolutions = (): void => sharedResolutions.clear();

function separateResolutions({ ResolveCache: { prototype } }: NodeLoaders): void {
  const { get, set } = prototype;
  // A hook may change the conditions of a request, which are not part of its key.
  const isShared = (life: Life, { url }: Resolved): boolean =>
    !hasModuleHooks(life) && (!url.startsWith('file:') || findsHostFile(life, url));
  prototype.get = function (request, parentUrl) {
    const life = current();
    if (life === null) return get.call(this, request, parentUrl);
    const key = cachePrefixOf(life) + request;
    const shared = sharedResolutions.get(parentUrl)?.get(key);
    return shared !== undefined && isShared(life, shared) ? shared : ownResolutionsOf(life).get(parentUrl)?.get(key);
  };
  prototype.set = function (request, parentUrl, result) {
    const life = current();
    if (life === null) return set.call(this, request, parentUrl, result);
    const resolutions = isShared(life, result) ? sharedResolutions : ownResolutionsOf(life);
    resolutions.set(parentUrl, (resolutions.get(parentUrl) ?? new Map()).set(cachePrefixOf(life) + request, result));
    return this;
  };
}

function separateEsModules({ esm, LoadCache }: NodeLoaders): void {
  const real = esm.loadCache;
  const cacheOf = perLife(() => new LoadCache());
  Object.defineProperty(esm, 'loadCache', {
    get() {
      const life = current();
      return life === null ? real : cacheOf(life);
    },
  });
  const { importMetaInitialize } = esm;
  esm.importMetaInitialize = function (meta, context) {
    const initialized = importMetaInitialize.call(this, meta, context);
    const life = current();
    if (life !== null) initialized.main = life.main !== null && initialized.filename === life.main;
    return initialized;
  };
}

function separateCommonJs({ relativeResolveCache }: NodeLoaders): void {
  const newCaches = () => ({ modules: Object.create(null) as typeof commonJs._cache, requests: new Map<string, string>() });
  const cachesOf = perLife(newCaches);
  const real = { ...newCaches(), modules: commonJs._cache };
  let placed = real;
  onSwitch((life) => {
    placed = life === null ? real : cachesOf(life);
    commonJs._cache = placed.modules;
  });
  // With another process's entry, `require` would skip resolution, and take a module that an `import` has not yet evaluated.
  const requestsIn = (folder: string): object =>
    new Proxy(
      {},
      {
        get(_, request) {
          const key = folder + String(request);
          const path = placed.requests.get(key);
          if (path !== undefined && placed.modules[path] === undefined) placed.requests.delete(key);
          return path;
        },
        set: (_, request, path: string) => Boolean(placed.requests.set(folder + String(request), path)),
      },
    );
  // The cache is a constant of Node.js, so it stays empty and something else answers for it.
  if (typeof relativeResolveCache.get === 'function') {
    Object.defineProperty(relativeResolveCache, 'get', { value: (folder: string) => requestsIn(`${folder}\0`) });
    return;
  }
  for (const request of Object.keys(relativeResolveCache)) delete relativeResolveCache[request];
  Object.setPrototypeOf(relativeResolveCache, requestsIn(''));
}

/**
 * Releases of Node.js 24 such as 24.7 and 24.16 give an imported CommonJS module a reduced `require` if a hook has supplied its source.
 * It has no `cache`, and neither hooks nor instrumentation see it. They use the usual loader if a flag asks for it. Before that flag,
 * as in 22.19, only the translator for `require(esm)` uses both the usual loader and the supplied source, which may be compiled.
 */
function keepUsualRequire({ translators }: NodeLoaders): void {
  const translate = translators.get('commonjs');
  const code = String(translate);
  const hasFlag = code.includes('shouldBeReloadedByCJSLoader');
  if (translate === undefined || (code.includes('translateContext') && !hasFlag)) return;
  const translateSync = translators.get('commonjs-sync') ?? translate;
  translators.set('commonjs', function (url, loaded, parent) {
    if (current() === null) return translate.call(this, url, loaded, parent);
    if (hasFlag) return translate.call(this, url, { ...(loaded as object), shouldBeReloadedByCJSLoader: true }, parent);
    return translateSync.call(this, url, loaded, parent);
  });
}

export function separateModuleCaches(): void {
  const loaders = findNodeLoaders();
  separateEsModules(loaders);
  separateResolutions(loaders);
  separateCommonJs(loaders);
  keepUsualRequire(loaders);
}
