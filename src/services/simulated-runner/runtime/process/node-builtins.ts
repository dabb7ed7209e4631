/**
 * Node's internal modules and bindings, which no API exposes. They are variables of its loader, which the inspector can read from the
 * scope of a public function. Nothing is touched on import. Like `node-internals.ts`, this is checked for each major version.
 */
import nodeModule from 'node:module';
import { compileFunction } from 'node:vm';
import { getOrCreate, LightconeError } from '../../../../base/core/index.ts';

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

/** The variable of that name that a function closes over. Throws LC_RUNTIME if there is none. */
export function variableOf<T>(closure: unknown, name: string): T {
  return variableIn(scopesOf(closure), name);
}

function variableIn<T>(scopes: readonly Scope[], name: string): T {
  const found = scopes.find((scope) => Object.hasOwn(scope, name));
  if (found === undefined) throw new LightconeError('LC_RUNTIME', `Node.js ${process.version} has no ${name}: it was not ported`);
  return found[name] as T;
}

let loaderScopes: readonly Scope[] | null = null;

function ofLoader<T>(name: string): T {
  if (!process.features.inspector)
    throw new LightconeError('LC_RUNTIME', `${process.execPath} was built without the inspector: use a Node.js from nodejs.org`);
  // Loaders and instrumentation replace many functions of node:module, but have no use for this one.
  loaderScopes ??= scopesOf(nodeModule.isBuiltin);
  return variableIn(loaderScopes, name);
}

export const requireInternal = <T>(id: string): T => ofLoader<(id: string) => T>('requireBuiltin')(id);

export const internalBinding = <T>(name: string): T => ofLoader<(name: string) => T>('internalBinding')(name);

export interface Replacements {
  /** Gives what `require` returns for this id. Undefined: Node's own module. */
  readonly modules?: (id: string) => unknown;
  /** By name, the fields that replace those of Node's own binding. */
  readonly bindings?: { readonly [name: string]: object };
}

const PARAMETERS = ['exports', 'require', 'module', 'process', 'internalBinding', 'primordials'];
const compiled = new Map<string, (...args: readonly unknown[]) => void>();

/** Evaluates a further copy of one of Node's own modules, with state of its own, and returns its exports. */
export function instantiateBuiltIn<T>(id: string, { modules, bindings = {} }: Replacements = {}): T {
  const evaluate = getOrCreate(compiled, id, () => {
    const source = internalBinding<{ readonly natives: { readonly [id: string]: string } }>('builtins').natives[id];
    if (source === undefined) throw new LightconeError('LC_RUNTIME', `Node.js ${process.version} has no ${id}: it was not ported`);
    return compileFunction(source, PARAMETERS, { filename: `node:${id}` }) as (...args: readonly unknown[]) => void;
  });
  const module = { exports: {} };
  const require = (other: string): unknown => modules?.(other) ?? requireInternal(other);
  const binding = (name: string): unknown =>
    name in bindings ? { ...internalBinding<object>(name), ...bindings[name] } : internalBinding(name);
  evaluate(module.exports, require, module, process, binding, ofLoader('primordials'));
  return module.exports as T;
}
