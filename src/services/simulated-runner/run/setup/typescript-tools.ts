/**
 * Migration tools load TypeScript with compilers of their own. ts-node would check types for seconds in each process, and esbuild
 * needs a child process. So the first is left out, since the simulator compiles TypeScript itself, and the second works outside.
 */
import nodeModule from 'node:module';
import { outside } from '../../runtime/process/life.ts';

const REGISTERS_COMPILER =
  /^((ts-node(-maintained)?|@swc-node|@swc)\/register(\/[\w-]+)?|tsx(\/(cjs|esm))?|esbuild-register(\/register)?|@poppinss\/ts-exec)$/;
const REGISTER_FILE = /\/node_modules\/(ts-node(-maintained)?\/register\/[\w-]+\.js|ts-node(-maintained)?\/dist\/index\.js)$/;
const ESBUILD_FILE = /\/node_modules\/esbuild\/lib\/main\.js$/;
const ADAPT_ESBUILD = Symbol.for('lightcone.adaptEsbuild');

/** Tools look at these two to tell whether they may load `.ts` files. */
const COMPILER_STUB = `const announce = () => {
  require.extensions['.ts'] ??= require.extensions['.js'];
  return (process[Symbol.for('ts-node.register.instance')] ??= { options: {}, config: { options: {} }, enabled: () => true });
};
exports.register = announce;
if (!__filename.endsWith('/dist/index.js')) announce();`;

interface Esbuild {
  transformSync(...args: readonly unknown[]): unknown;
}

/** A transform only turns one text into another. Its other functions write files, and stay refused. */
function adaptEsbuild(esbuild: Esbuild): object {
  const transformSync = (...args: readonly unknown[]): unknown => outside(() => esbuild.transformSync(...args));
  return { ...esbuild, transformSync, transform: async (...args: readonly unknown[]) => transformSync(...args) };
}

/** Within the process of a command, before its entry. */
export function adaptTypeScriptTools(): void {
  const stubs = new Set<string>();
  process.env.ESBUILD_WORKER_THREADS = '0';
  Reflect.set(process, ADAPT_ESBUILD, adaptEsbuild);
  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      const found = next(specifier, context);
      if (REGISTERS_COMPILER.test(specifier)) stubs.add(found.url);
      return found;
    },
    load(url, context, next) {
      const loaded = next(url, context);
      if (stubs.has(url) || REGISTER_FILE.test(url)) return { ...loaded, format: 'commonjs', source: COMPILER_STUB };
      if (!ESBUILD_FILE.test(url)) return loaded;
      const adapt = `module.exports = process[Symbol.for('${ADAPT_ESBUILD.description}')](module.exports);`;
      return { ...loaded, source: `${String(loaded.source)}\n${adapt}` };
    },
  });
}
