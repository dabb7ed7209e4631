/**
 * Loads a user's module: TypeScript on every Node.js version, `import` in a project that npm created as CommonJS, and
 * `lightcone/...` from the running program, wherever it is installed. These are hooks for both interfaces of
 * `node:module` (inside and outside the thread), so all functions are synchronous.
 */
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformTypeScript } from '../../base/node/lazy-packages.ts';

const inCheckout = import.meta.url.endsWith('.ts');
const root = new URL('../../../', import.meta.url);
const own = new URL(inCheckout ? 'src/' : 'dist/', root).href;
const { exports } = JSON.parse(readFileSync(new URL('package.json', root), 'utf8')) as {
  readonly exports: { readonly [path: string]: { readonly default: string } | string };
};

/** The JavaScript of the user's ES modules by their paths, in the order of loading. */
export const loadedSources = new Map<string, string>();

/** The location of `lightcone/...` in the running program; null if it does not exist. */
function ownModule(specifier: string): string | null {
  if (!/^lightcone(\/|$)/.test(specifier)) return null;
  const path = exports[specifier.replace('lightcone', '.')];
  if (typeof path !== 'object') return null;
  const file = inCheckout ? path.default.replace('./dist/', './src/').replace(/\.js$/, '.ts') : path.default;
  return new URL(file, root).href;
}

export function resolve<C, R>(
  specifier: string,
  context: C,
  next: (specifier: string, context: C) => R,
): R | { url: string; shortCircuit: true } {
  const url = ownModule(specifier);
  return url === null ? next(specifier, context) : { url, shortCircuit: true };
}

/** Throws a SyntaxError with the file and the line. amaro itself throws plain objects. */
function withoutTypes(text: string, url: string): string {
  try {
    return transformTypeScript(text, { mode: 'strip-only' }).code;
  } catch (error) {
    if (error instanceof Error) throw error;
    const { message, startLine } = error as { readonly message: string; readonly startLine: number };
    throw new SyntaxError(`${relative('.', fileURLToPath(url))}:${startLine}: ${message}`);
  }
}

export function load<C, R>(
  url: string,
  context: C,
  next: (url: string, context: C) => R,
): R | { format: 'module'; source: string; shortCircuit: true } {
  const typed = url.endsWith('ts');
  // Node.js strips no types below node_modules, where the examples of the installed package are.
  if (!/^file:.*\.m?[jt]s$/.test(url) || url.startsWith(own) || (!typed && url.includes('/node_modules/'))) return next(url, context);
  const text = readFileSync(fileURLToPath(url), 'utf8');
  if (!typed && !/^\s*(?:import|export)\b/m.test(text)) return next(url, context);
  const source = typed ? withoutTypes(text, url) : text;
  loadedSources.set(fileURLToPath(url), source);
  return { format: 'module', source, shortCircuit: true };
}
