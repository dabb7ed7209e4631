/**
 * Makes imports cheaper in the workers of Vitest. Node.js examines the path and the package of every import, and Vitest then reports
 * the import to its main process. The sources have thousands of imports, and simulated services import built-in modules at every start.
 * This hook resolves both kinds itself. Limit: Vitest's watch mode would miss these imports, so only the test commands use the hook.
 */
import { isBuiltin, registerHooks, setSourceMapsSupport } from 'node:module';

const SOURCES = new URL('../../src/', import.meta.url).href;

registerHooks({
  resolve(specifier, context, next) {
    if (isBuiltin(specifier)) return { url: specifier.replace(/^(node:)?/, 'node:'), shortCircuit: true };
    if (context.parentURL?.startsWith(SOURCES) !== true || !/^\..*\.ts$/.test(specifier)) return next(specifier, context);
    return { url: new URL(specifier, context.parentURL).href, format: 'module-typescript', shortCircuit: true };
  },
});

// Vitest enables source maps, but type stripping keeps all positions.
setSourceMapsSupport(false);
