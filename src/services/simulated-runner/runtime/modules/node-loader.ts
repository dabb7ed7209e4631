/** The parts of Node's module loaders that no API exposes. Like `process/node-internals.ts`, this is checked for each major version. */
import { requireInternal, variableOf } from '../process/node-builtins.ts';

export interface Resolved {
  readonly url: string;
}

/** Node's cache of resolved imports. `request` is the specifier with its attributes. */
export interface ResolveCache {
  get(request: string, parentUrl: string | undefined): Resolved | undefined;
  set(request: string, parentUrl: string | undefined, result: Resolved): unknown;
}

export interface EsmLoader {
  /** The instances of ES modules, by URL. */
  readonly loadCache: object;
  importMetaInitialize(meta: ImportMeta, context: object): ImportMeta;
}

export interface NodeLoaders {
  readonly esm: EsmLoader;
  readonly LoadCache: new () => object;
  readonly ResolveCache: { readonly prototype: ResolveCache };
  /** By format, the functions that make a module of what was loaded. */
  readonly translators: Map<string, (this: EsmLoader, url: string, loaded: unknown, parent: unknown) => unknown>;
  /** The file that `require` found last, by folder and specifier: one object in Node.js 24.21, a map of one for each folder in 24.24. */
  readonly relativeResolveCache: { [request: string]: unknown };
}

/** Throws LC_RUNTIME if this Node.js has no inspector, or keeps these parts elsewhere. */
export function findNodeLoaders(): NodeLoaders {
  const loader = requireInternal<{ getOrInitializeCascadedLoader(): EsmLoader }>('internal/modules/esm/loader');
  const commonJs = requireInternal<{ readonly wrapModuleLoad: unknown }>('internal/modules/cjs/loader');
  return {
    ...requireInternal<Pick<NodeLoaders, 'LoadCache' | 'ResolveCache'>>('internal/modules/esm/module_map'),
    translators: requireInternal<Pick<NodeLoaders, 'translators'>>('internal/modules/esm/translators').translators,
    esm: loader.getOrInitializeCascadedLoader(),
    relativeResolveCache: variableOf(commonJs.wrapModuleLoad, 'relativeResolveCache'),
  };
}
