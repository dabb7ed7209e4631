/**
 * Each life of a process has module instances of its own: what a service keeps in a top-level `const` is its memory, and
 * dies with it. ES modules get a query on their address, which all that they import inherits; CommonJS gets another cache.
 */
import { readFileSync } from 'node:fs';
import nodeModule, { createRequire } from 'node:module';
import * as nodeProcess from 'node:process';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { transformSync } from 'amaro';
import { fileSystemOf } from '../disk/file-system.ts';
import { current, onSwitch, outside, perLife } from '../process/life.ts';
import { keepingPatches } from '../process/patches.ts';
import { isThreadStream, THREAD_STREAM } from './log-transports.ts';
import { isolateRequiredModules } from './required-modules.ts';
import { compileTypeScript, forgetProjects, isProjectFile, resolveInProject } from './typescript-project.ts';

const LIFE = '?lightcone-life=';

interface CommonJs {
  _cache: { [path: string]: unknown };
}

interface Loaded {
  readonly format?: string | null | undefined;
  readonly source?: unknown;
}

/** Read and stripped of types once, for all lives. */
const texts = new Map<string, Loaded>();

/** Its named exports are values: each life has those of its own `process`. */
const PROCESS = 'node:process';
const names = Object.keys(nodeProcess).filter((name) => name !== 'default');
const textOfProcess = `const { process } = globalThis; export default process; export const { ${names.join()} } = process;`;

/** Between two simulations a file may have changed. */
export function forgetTexts(): void {
  texts.clear();
  forgetProjects();
}

let lives = 0;
const numberOf = perLife(() => ++lives);
const cacheOf = perLife((): CommonJs['_cache'] => Object.create(null));

const commonJs = nodeModule as unknown as CommonJs;

/** The module of that path, once somebody has asked for it by `require`. */
export const loadedByRequire = (path: string): unknown => commonJs._cache[path];

/** `import.meta` names the file, not the life, and knows whether the process was started with it. */
function withOwnMeta(source: string, url: string): string {
  if (!source.includes('import.meta')) return source;
  const line = `import.meta.url=${JSON.stringify(url)};import.meta.main=import.meta.filename===globalThis.process.argv[1];`;
  return source.replace(/^(#!.*\n)?/, (first) => first + line);
}

/** The same for all lives: a file of the host, and not one that the node has written. */
function isShared(path: string): boolean {
  const life = current();
  return life !== null && outside(() => fileSystemOf(life).disk.find(path)) === path;
}

/** A `require` is told no format, which an `import` needs. */
function textOf(url: string, isRequired: boolean, read: () => Loaded): Loaded {
  const key = isRequired ? `required ${url}` : url;
  const path = fileURLToPath(url);
  const shared = isShared(path);
  const known = shared ? texts.get(key) : undefined;
  if (known !== undefined) return known;
  let loaded: Loaded;
  if (isThreadStream(path)) loaded = { format: 'commonjs', source: THREAD_STREAM };
  else if (shared && isProjectFile(path) && /\.[cm]?ts$/.test(path))
    loaded = outside(() => compileTypeScript(path, readFileSync(path, 'utf8')));
  else loaded = read();
  if (loaded.format === 'module-typescript')
    loaded = { format: 'module', source: transformSync(String(loaded.source), { mode: 'strip-only' }).code };
  // Stack traces name the file, not the life.
  if (loaded.format === 'module') loaded = { ...loaded, source: `${withOwnMeta(String(loaded.source), url)}\n//# sourceURL=${url}` };
  if (shared) texts.set(key, loaded);
  return loaded;
}

/** Node.js goes first, so that what it can resolve means what it always did. */
function resolveAsProject<Found>(
  specifier: string,
  parentUrl: string | undefined,
  next: () => Found,
): Found | { url: string; shortCircuit: true } {
  try {
    return next();
  } catch (error) {
    const importer = current() !== null && parentUrl?.startsWith('file:') ? fileURLToPath(parentUrl) : null;
    const path = importer !== null && isProjectFile(importer) ? outside(() => resolveInProject(specifier, importer)) : null;
    if (path === null) throw error;
    return { url: pathToFileURL(path).href, shortCircuit: true };
  }
}

export function simulateModules(): void {
  const require = createRequire(import.meta.url);
  const real = commonJs._cache;
  onSwitch((life) => {
    commonJs._cache = life === null ? real : cacheOf(life);
  });
  isolateRequiredModules();
  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      const found = resolveAsProject(specifier, context.parentURL, () => next(specifier, context));
      const life = current();
      if (life === null || found.url.includes(LIFE)) return found;
      // Node.js loads it once, and it patches EventEmitter as it does.
      if (found.url === 'node:domain') keepingPatches(() => process.getBuiltinModule('domain'));
      if (found.url === PROCESS && context.conditions.includes('import'))
        return { url: `${PROCESS}${LIFE}${numberOf(life)}`, format: 'module', shortCircuit: true };
      if (found.url.startsWith('data:')) return { ...found, url: `${found.url}#${numberOf(life)}` };
      if (!found.url.startsWith('file:')) return found;
      return { ...found, url: `${found.url}${LIFE}${numberOf(life)}` };
    },
    load(url, context, next) {
      const [file = '', life] = url.split(LIFE);
      if (life === undefined) return next(url, context);
      if (file === PROCESS) return { format: 'module', source: textOfProcess, shortCircuit: true };
      const text = textOf(file, context.conditions.includes('require'), () => next(file, context));
      // Node's short cut for a repeated `require` would take a module that is only being looked at: it is loaded first.
      const path = fileURLToPath(file);
      if (text.format === 'commonjs' && commonJs._cache[path] === undefined) require(path);
      return { ...text, shortCircuit: true } as ReturnType<typeof next>;
    },
  });
}
