/** Imports a module in the simulated process that is running. */
import vm from 'node:vm';

/** By the loader of Node.js itself, also where a test runner has its own `import`. `filename` is the URL of the importer. */
export function load(url: string, filename = ''): Promise<unknown> {
  const importModuleDynamically = vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER;
  return vm.compileFunction('return import(url)', ['url'], { filename, importModuleDynamically })(url);
}
