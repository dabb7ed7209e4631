/**
 * Node.js keeps an ES module that `require` loads under its plain path, whatever address a hook gives it, so all processes would share
 * it. Instead, `require` gets a small module with a name of its own, which imports the real one through the hooks of `modules.ts`.
 */
import nodeModule from 'node:module';
import { pathToFileURL } from 'node:url';
import { hasModuleSyntax } from '../process/node-internals.ts';
import { whileSimulated } from '../process/replace.ts';

/** By source text. Only text with one of these words is parsed. */
const detected = new Map<string, boolean>();
const MODULE_WORD = /\b(import|export|await)\b/;

function isEsModule(source: string, path: string, format: string | undefined): boolean {
  if (format?.startsWith('module')) return true;
  if (format?.startsWith('commonjs')) return false;
  if (!detected.has(source)) detected.set(source, MODULE_WORD.test(source) && hasModuleSyntax(source, path));
  return detected.get(source) === true;
}

let importers = 0;

export function isolateRequiredModules(): void {
  whileSimulated(nodeModule.prototype, '_compile', (_, args, self, compile) => {
    const [source, path, format] = args as [string, string, string | undefined];
    if (!isEsModule(source, path, format)) return compile(...args);
    const module = self as { exports: object };
    const url = JSON.stringify(pathToFileURL(path).href);
    const evaluate = (text: string): unknown => compile(text, `${path} (required ${++importers})`, 'module');
    evaluate(`import * as all from ${url}; export { all as 'module.exports' };`);
    // What Node.js makes of the namespace.
    const all = module.exports;
    if ('module.exports' in all) module.exports = all['module.exports'] as object;
    else if ('default' in all && !('__esModule' in all)) evaluate(`export * from ${url}; export { default } from ${url};`);
    return undefined;
  });
}
