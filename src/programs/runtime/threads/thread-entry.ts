/** Runs the first code of a thread: its preloads, and then a file, a `data:` URL or source text. */
import fs from 'node:fs';
import nodeModule from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import vm from 'node:vm';
import { transformSync } from 'amaro';
import { hideRealChannel } from '../children/parent-channel.ts';
import { isProjectFile, resolveInProject } from '../modules/typescript-project.ts';
import { type Life, outside } from '../process/life.ts';
import { internalBinding, requireInternal } from '../process/node-builtins.ts';
import { setArguments } from '../process/process.ts';
import { launch } from '../start/launch.ts';
import { namesFile, parseNodeOptions } from '../start/node-options.ts';
import type { ThreadOptions } from './worker-options.ts';

const EVAL_NAME = '[worker eval]';

interface Loader {
  eval(source: string, url: string, isEntryPoint: boolean): Promise<unknown>;
}

/** A TypeScript project names its worker by the `.js` file that its build would write. Throws MODULE_NOT_FOUND. */
function findFile(path: string): string {
  if (fs.statSync(path, { throwIfNoEntry: false })?.isFile() === true) return fs.realpathSync(path);
  const source = isProjectFile(path) ? outside(() => resolveInProject(path, path)) : null;
  return source ?? Reflect.apply(Reflect.get(nodeModule, '_resolveFilename'), nodeModule, [path, null, true]);
}

/** As a function, since the declarations of a script would be globals of all processes for ever. */
function compileScript(source: string): () => unknown {
  const importModuleDynamically = vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER;
  return vm.compileFunction(source, [], { filename: join(process.cwd(), EVAL_NAME), importModuleDynamically }) as () => unknown;
}

function runScript(script: () => unknown): void {
  const module = { id: EVAL_NAME, exports: {} };
  const require = nodeModule.createRequire(join(process.cwd(), EVAL_NAME));
  Object.assign(globalThis, { module, exports: module.exports, require, __filename: EVAL_NAME, __dirname: '.' });
  Reflect.apply(script, globalThis, []);
}

function runModule(source: string): Promise<unknown> {
  const loader = requireInternal<{ getOrInitializeCascadedLoader(): Loader }>('internal/modules/esm/loader');
  return loader.getOrInitializeCascadedLoader().eval(source, pathToFileURL(join(process.cwd(), '[eval1]')).href, true);
}

function withoutTypes(source: string): string {
  try {
    return outside(() => transformSync(source, { mode: 'strip-only' }).code);
  } catch {
    // Compiling it as JavaScript reports the syntax error.
    return source;
  }
}

/** Like Node.js, it tries CommonJS first, and then TypeScript and an ES module. */
function evaluate(source: string, inputType: string | null | undefined): unknown {
  if (inputType?.startsWith('module') === true) return runModule(inputType === 'module' ? source : withoutTypes(source));
  let script: () => unknown;
  try {
    script = compileScript(source);
  } catch {
    const stripped = withoutTypes(source);
    const { containsModuleSyntax } = internalBinding<{ containsModuleSyntax(source: string, name: string): boolean }>('contextify');
    if (inputType === undefined && containsModuleSyntax(stripped, EVAL_NAME)) return runModule(stripped);
    script = compileScript(stripped);
  }
  return runScript(script);
}

/** Within the new thread. Resolves when its entry has run to the end. */
export async function runEntry(life: Life, options: ThreadOptions, parentExecArgv: readonly string[]): Promise<unknown> {
  hideRealChannel();
  const { entry, argv } = options;
  const execArgv = options.execArgv ?? parentExecArgv;
  const parsed = parseNodeOptions(execArgv).options;
  // The parent's other options have been checked, and may name its own entry.
  const effective = options.execArgv ?? parsed.filter(namesFile).map(({ name, value }) => `${name}=${value}`);
  if (entry.kind === 'file') life.main = findFile(entry.text);
  setArguments(life, { execArgv, args: [] });
  process.argv = [process.execPath, ...{ file: [entry.text], code: [EVAL_NAME], 'data-url': [] }[entry.kind], ...argv];
  if (entry.kind !== 'code') return launch(life, effective, life.main === null ? entry.text : pathToFileURL(life.main).href);
  return launch(life, effective, () => evaluate(entry.text, parsed.findLast(({ name }) => name === '--input-type')?.value));
}
