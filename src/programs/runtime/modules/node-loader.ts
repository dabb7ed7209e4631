/**
 * The parts of Node's module loaders that no API exposes. They are variables of internal modules, which the inspector can read from
 * the scope of a public function. Nothing is touched on import. Like `process/node-internals.ts`, this is checked for each major version.
 */
import nodeModule from 'node:module';
import { LightconeError } from '../../../core/index.ts';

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

type Scope = { readonly [variable: string]: unknown };

const HANDOVER = 'lightcone.scopes';

/** The variables that a function closes over, innermost scope first. */
function scopesOf(closure: unknown): readonly Scope[] {
  const session = new (process.getBuiltinModule('inspector').Session)();
  const handover: { readonly closure: unknown; scopes?: ArrayLike<{ readonly object: Scope }> } = { closure };
  const place = `globalThis[Symbol.for('${HANDOVER}')]`;
  // A session with the own thread answers synchronously.
  const post = <T>(method: string, parameters: object): T | undefined => {
    let answer: unknown;
    session.post(method, parameters, (_error, result) => {
      answer = result;
    });
    return answer as T | undefined;
  };
  type Remote = { readonly objectId?: string };
  Reflect.set(globalThis, Symbol.for(HANDOVER), handover);
  try {
    session.connect();
    const { objectId } = post<{ result: Remote }>('Runtime.evaluate', { expression: `${place}.closure` })?.result ?? {};
    const properties = post<{ internalProperties?: { name: string; value?: Remote }[] }>('Runtime.getProperties', { objectId });
    const scopes = properties?.internalProperties?.find(({ name }) => name === '[[Scopes]]')?.value;
    post('Runtime.callFunctionOn', { objectId: scopes?.objectId, functionDeclaration: `function () { ${place}.scopes = this; }` });
    return Array.from(handover.scopes ?? [], ({ object }) => object);
  } finally {
    session.disconnect();
    Reflect.deleteProperty(globalThis, Symbol.for(HANDOVER));
  }
}

function variableOf<T>(closure: unknown, name: string): T {
  const found = scopesOf(closure).find((scope) => Object.hasOwn(scope, name));
  if (found === undefined) throw new LightconeError('LC_RUNTIME', `Node.js ${process.version} has no ${name}: it was not ported`);
  return found[name] as T;
}

/** Throws LC_RUNTIME if this Node.js has no inspector, or keeps these parts elsewhere. */
export function findNodeLoaders(): NodeLoaders {
  if (!process.features.inspector)
    throw new LightconeError('LC_RUNTIME', `${process.execPath} was built without the inspector: use a Node.js from nodejs.org`);
  // Loaders and instrumentation replace many functions of node:module, but have no use for this one.
  const unpatched = nodeModule.isBuiltin;
  const requireInternal = variableOf<<T>(name: string) => T>(unpatched, 'requireBuiltin');
  const loader = requireInternal<{ getOrInitializeCascadedLoader(): EsmLoader }>('internal/modules/esm/loader');
  const commonJs = requireInternal<{ readonly wrapModuleLoad: unknown }>('internal/modules/cjs/loader');
  return {
    ...requireInternal<Pick<NodeLoaders, 'LoadCache' | 'ResolveCache'>>('internal/modules/esm/module_map'),
    translators: requireInternal<Pick<NodeLoaders, 'translators'>>('internal/modules/esm/translators').translators,
    esm: loader.getOrInitializeCascadedLoader(),
    relativeResolveCache: variableOf(commonJs.wrapModuleLoad, 'relativeResolveCache'),
  };
}
