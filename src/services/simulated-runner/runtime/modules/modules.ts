/**
 * How a simulated process finds and reads its modules. What a service keeps in a top-level `const` is its memory and dies with it, so
 * each process has its own instances (`module-caches.ts`). Files are read and stripped of types once, for all processes.
 */

import * as nodeCluster from 'node:cluster';
import { readFileSync } from 'node:fs';
import nodeModule from 'node:module';
import * as nodeProcess from 'node:process';
import { fileURLToPath, pathToFileURL } from 'node:url';
import * as workerThreads from 'node:worker_threads';
import { beat } from '../../../../base/core/index.ts';
import { transformTypeScript } from '../../../../base/node/lazy-packages.ts';
import { fileSystemOf } from '../disk/file-system.ts';
import { current, type Life, outside } from '../process/life.ts';
import { keepingPatches } from '../process/patches.ts';
import { compileWithBabel } from './babel-project.ts';
import { watchGrpcChannels } from './grpc-channels.ts';
import { forgetRequires, reuseRequires } from './known-requires.ts';
import { isThreadStream, THREAD_STREAM } from './log-transports.ts';
import { forgetResolutions, separateModuleCaches } from './module-caches.ts';
import { exposeKeyExpansion, isBcryptJs, memoizeBcryptJs } from './password-hashes.ts';
import { cachePrefixOf, tsxOf } from './tsx-process.ts';
import {
  compileAsTsx,
  compileTypeScript,
  forgetProjects,
  isProjectFile,
  NEEDS_COMPILER,
  resolveAsTsx,
  resolveInProject,
} from './typescript-project.ts';

interface Loaded {
  readonly format?: string | null | undefined;
  readonly source?: unknown;
}

/** Read and stripped of types once, for all lives. */
const texts = new Map<string, Loaded>();

function reexporting(url: string, namespace: object): readonly [string, string] {
  const names = Object.keys(namespace).filter((name) => name !== 'default');
  return [url, `const own = globalThis.process.getBuiltinModule('${url}'); export default own; export const { ${names.join()} } = own;`];
}

/** Their named exports include values, such as `pid` and `isMainThread`, which each life has for itself. */
const ownBuiltIns = new Map([
  reexporting('node:cluster', nodeCluster),
  reexporting('node:process', nodeProcess),
  reexporting('node:worker_threads', workerThreads),
]);

/** Between two simulations a file may have changed. */
export function forgetTexts(): void {
  texts.clear();
  forgetResolutions();
  forgetRequires();
  forgetProjects();
}

/** The syntax of Node.js 20 for what is now `with { type: 'json' }`. Projects that run there are simulated on a later version. */
const IMPORT_ASSERTION = /^((?:import|export)\b[^'"`;]{1,2000}\bfrom\s*['"][^'"\n]+['"]\s*)assert(?=\s*\{)/gm;

/** tsx and bundlers import JSON without `with { type: 'json' }`, and export its fields by name. */
function jsonAsModule(text: string): string {
  const json = text.replace(/^\uFEFF/, '');
  const names = Object.keys(Object(JSON.parse(json))).filter((name) => /^[a-z_$][\w$]*$/i.test(name) && name !== 'default');
  const fields = names.map((name, i) => `const field${i} = data.${name}; export { field${i} as ${name} };`);
  return [`const data = JSON.parse(${JSON.stringify(json)});`, 'export default data;', ...fields].join('\n');
}

/** Null for a file that Node.js runs as it is. */
function compile(life: Life, path: string): Loaded | null {
  const tsx = tsxOf(life);
  const compiled = tsx === undefined ? null : compileAsTsx(path, tsx);
  if (compiled !== null || !isProjectFile(path)) return compiled;
  if (NEEDS_COMPILER.test(path)) return compileTypeScript(path, readFileSync(path, 'utf8'));
  return path.endsWith('.js') ? compileWithBabel(path) : null;
}

/** A `require` is told no format, which an `import` needs. */
function textOf(life: Life, url: string, isRequired: boolean, read: () => Loaded): Loaded {
  const key = cachePrefixOf(life) + (isRequired ? `required ${url}` : url);
  const path = fileURLToPath(url);
  // A file of the host is the same for all lives, unlike one that the node has written.
  const shared = outside(() => fileSystemOf(life).disk.read(path)) === path;
  const known = shared ? texts.get(key) : undefined;
  if (known !== undefined) return known;
  let loaded: Loaded;
  if (isThreadStream(path)) loaded = { format: 'commonjs', source: THREAD_STREAM };
  else loaded = (shared ? outside(() => compile(life, path)) : null) ?? read();
  if (loaded.format === 'module-typescript')
    loaded = { format: 'module', source: transformTypeScript(String(loaded.source), { mode: 'strip-only' }).code };
  if (loaded.format === 'module') {
    const source = String(loaded.source);
    loaded = { ...loaded, source: isProjectFile(path) ? source.replace(IMPORT_ASSERTION, '$1with  ') : source };
  }
  if (isBcryptJs(path) && loaded.source) loaded = { ...loaded, source: memoizeBcryptJs(String(loaded.source)) };
  if (shared) texts.set(key, loaded);
  return loaded;
}

/** The file of the project that is meant by an import for which Node.js has thrown `error`, or null. */
function findSource(specifier: string, importer: string, error: unknown, isTsx: boolean): string | null {
  // An ORM loads the project's models by their absolute paths, without the extension.
  const isOfProject = isProjectFile(importer) || (specifier.startsWith('/') && isProjectFile(specifier));
  const found = isOfProject ? resolveInProject(specifier, importer) : null;
  // The `imports` of package.json, and frameworks that load a project's files by URL, name the `.js` file of a TypeScript source.
  const { url, message } = error as { readonly url?: unknown; readonly message?: string };
  const ofImport = (isTsx ? /^file:/ : /^file:.*\.[cm]?js(\?|$)/).test(String(url)) ? fileURLToPath(String(url)) : undefined;
  // An error of `require` has the path only in its message.
  const missing = ofImport ?? (isTsx ? /^Cannot find module '(\/.*?)'/.exec(message ?? '')?.[1] : undefined);
  return found ?? (missing !== undefined && (isTsx || isProjectFile(missing)) ? resolveInProject(missing, importer) : null);
}

/** Except with tsx, Node.js goes first, so that what it can resolve means what it always did. */
function resolveAsProject<Found>(
  specifier: string,
  parentUrl: string | undefined,
  next: () => Found,
): Found | { url: string; shortCircuit: true } {
  const life = current();
  if (life === null || !parentUrl?.startsWith('file:')) return next();
  const tsx = tsxOf(life);
  const preferred = tsx && outside(() => resolveAsTsx(specifier, fileURLToPath(parentUrl), tsx));
  if (preferred) return { url: pathToFileURL(preferred).href, shortCircuit: true };
  try {
    return next();
  } catch (error) {
    const path = outside(() => findSource(specifier, fileURLToPath(parentUrl), error, tsx !== undefined));
    if (path === null) throw error;
    return { url: pathToFileURL(path).href, shortCircuit: true };
  }
}

function beforeLoad(url: string): void {
  // A large application loads for a long time without any simulated time passing, and is not stuck.
  beat();
  watchGrpcChannels(url);
}

export function simulateModules(): void {
  separateModuleCaches();
  exposeKeyExpansion();
  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      const found = resolveAsProject(specifier, context.parentURL, () => next(specifier, context));
      // Node.js loads it once for all processes, and it patches EventEmitter as it does.
      if (found.url === 'node:domain' && current() !== null) keepingPatches(() => outside(() => process.getBuiltinModule('domain')));
      return found;
    },
    load(url, context, next) {
      const life = current();
      if (life === null) return next(url, context);
      beforeLoad(url);
      const isRequired = context.conditions.includes('require');
      const source = isRequired ? undefined : ownBuiltIns.get(url);
      if (source !== undefined) return { format: 'module', source, shortCircuit: true };
      if (!url.startsWith('file:')) return next(url, context);
      if (!isRequired && url.endsWith('.json') && context.importAttributes.type === undefined)
        return { format: 'module', source: jsonAsModule(readFileSync(fileURLToPath(url), 'utf8')), shortCircuit: true };
      return { ...textOf(life, url, isRequired, () => next(url, context)), shortCircuit: true } as ReturnType<typeof next>;
    },
  });
  reuseRequires(beforeLoad);
}
