/** In a checkout, Node.js examines the path and the package of each of several thousand imports. That is a third of a start. */
import * as nodeModule from 'node:module';

const SOURCES = new URL('../../', import.meta.url).href;

/** Call it before any other module hook is registered, because it hides these imports from earlier hooks. */
export function resolveSourcesDirectly(): void {
  if (!import.meta.url.endsWith('.ts')) return;
  nodeModule.registerHooks({
    resolve(specifier, context, next) {
      if (context.parentURL?.startsWith(SOURCES) !== true || !/^\..*\.ts$/.test(specifier)) return next(specifier, context);
      return { url: new URL(specifier, context.parentURL).href, format: 'module-typescript', shortCircuit: true };
    },
  });
}
