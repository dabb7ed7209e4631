/**
 * Vitest turns each `import()` of a test file into a request to its main process, whose answer cannot arrive while a simulation runs.
 * So in a `setup`, an operation, a `check` or a scenario, Node.js loads what Vitest has not loaded yet. This uses private methods of
 * Vite's module runner; where they are absent, nothing is changed.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { outside } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { load } from './load.ts';

interface ModuleRunner {
  readonly evaluatedModules: { getModuleByUrl(url: string): { readonly evaluated?: boolean } | undefined };
  readonly cachedModule?: unknown;
  readonly cachedRequest?: unknown;
}

interface Vitest {
  readonly __vitest_mocker__?: { readonly moduleRunner?: ModuleRunner };
  readonly __vitest_worker__?: { readonly config: { readonly root: string } };
}

/** Stands in for a node of the runner's module graph. */
class NativeModule {
  readonly importers = new Set<string>();
  readonly id: string;
  readonly importer: string;

  constructor(id: string, importer: string) {
    this.id = id;
    this.importer = importer;
  }
}

/** Vite has rewritten a literal specifier to a path from the project's root, or to `/@fs/` and an absolute one. */
function specifierOf(url: string): string {
  if (url.startsWith('/@id/')) return url.slice('/@id/'.length);
  if (!url.startsWith('/')) return url;
  const path = url.replace(/^\/@fs(?=\/)|\?.*/g, '');
  const inRoot = join((globalThis as Vitest).__vitest_worker__?.config.root ?? '/', path);
  return pathToFileURL(outside(() => existsSync(inRoot)) ? inRoot : path).href;
}

export function simulateVitestImports(): void {
  const runner = (globalThis as Vitest).__vitest_mocker__?.moduleRunner;
  if (typeof runner?.cachedModule !== 'function' || typeof runner.cachedRequest !== 'function') return;
  // Each test file may have its own runner.
  const prototype = Object.getPrototypeOf(runner) as object;
  whileSimulated(prototype, 'cachedModule', async (_life, [url, importer = ''], self) => {
    const known = (self as ModuleRunner).evaluatedModules.getModuleByUrl(String(url));
    return known?.evaluated === true ? known : new NativeModule(String(url), String(importer));
  });
  whileSimulated(prototype, 'cachedRequest', (_life, args, _self, original) => {
    const [, module] = args;
    return module instanceof NativeModule ? load(specifierOf(module.id), pathToFileURL(module.importer).href) : original(...args);
  });
}
