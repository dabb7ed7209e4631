/** The entry of a child process or a thread: a file that it has to find, or source text. */
import fs from 'node:fs';
import nodeModule from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import vm from 'node:vm';
import { attempt } from '../../../../base/node/attempt.ts';
import { transformTypeScript } from '../../../../base/node/lazy-packages.ts';
import type { NodeOption } from '../../../definition/index.ts';
import { isProjectFile, resolveInProject } from '../modules/typescript-project.ts';
import { outside } from '../process/life.ts';
import { internalBinding, requireInternal } from '../process/node-builtins.ts';

interface Loader {
  eval(source: string, url: string, isEntryPoint: boolean): Promise<unknown>;
}

/** A TypeScript project names its entry by the `.js` file that its build would write. Throws MODULE_NOT_FOUND. */
export function findEntry(path: string): string {
  if (fs.statSync(path, { throwIfNoEntry: false })?.isFile() === true) return fs.realpathSync(path);
  try {
    return Reflect.apply(Reflect.get(nodeModule, '_resolveFilename'), nodeModule, [path, null, true]);
  } catch (error) {
    const source = isProjectFile(path) ? outside(() => resolveInProject(path, path)) : null;
    if (source === null) throw error;
    return fs.realpathSync(source);
  }
}

/** As a function, since the declarations of a script would be globals of all processes for ever. */
function compileScript(source: string, name: string): () => unknown {
  const importModuleDynamically = vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER;
  return vm.compileFunction(source, [], { filename: join(process.cwd(), name), importModuleDynamically }) as () => unknown;
}

/** As in Node.js, the script has `require`, and the built-in modules as globals. */
function runScript(script: () => unknown, name: string): void {
  const module = { id: name, exports: {} };
  const require = nodeModule.createRequire(join(process.cwd(), name));
  Object.assign(globalThis, { module, exports: module.exports, require, __filename: name, __dirname: '.' });
  for (const builtIn of nodeModule.builtinModules.filter((id) => /^[a-z][a-z0-9_]*$/.test(id) && !(id in globalThis))) {
    const set = (value: unknown): unknown => Object.defineProperty(globalThis, builtIn, { value, writable: true, configurable: true });
    Object.defineProperty(globalThis, builtIn, { get: () => require(builtIn), set, configurable: true });
  }
  Reflect.apply(script, globalThis, []);
}

function runModule(source: string): Promise<unknown> {
  const loader = requireInternal<{ getOrInitializeCascadedLoader(): Loader }>('internal/modules/esm/loader');
  return loader.getOrInitializeCascadedLoader().eval(source, pathToFileURL(join(process.cwd(), '[eval1]')).href, true);
}

function withoutTypes(source: string): string {
  // Compiling it as JavaScript reports the syntax error.
  return attempt(() => outside(() => transformTypeScript(source, { mode: 'strip-only' }).code)) ?? source;
}

/** Like Node.js, it tries CommonJS first, and then TypeScript and an ES module. `name` stands for the file, such as `[eval]`. */
export function evaluate(source: string, name: string, options: readonly NodeOption[]): unknown {
  const inputType = options.findLast((option) => option.name === '--input-type')?.value;
  if (inputType?.startsWith('module') === true) return runModule(inputType === 'module' ? source : withoutTypes(source));
  let script: () => unknown;
  try {
    script = compileScript(source, name);
  } catch {
    const stripped = withoutTypes(source);
    const { containsModuleSyntax } = internalBinding<{ containsModuleSyntax(source: string, name: string): boolean }>('contextify');
    if (inputType === undefined && containsModuleSyntax(stripped, name)) return runModule(stripped);
    script = compileScript(stripped, name);
  }
  return runScript(script, name);
}
