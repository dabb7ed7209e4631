/** Runs the JavaScript of a project that is written for Babel: `import` in a CommonJS package, and whatever its plug-ins add. */
import { existsSync, readFileSync } from 'node:fs';
import nodeModule from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { withoutPulse } from '../../../../base/core/index.ts';
import { attempt } from '../../../../base/node/attempt.ts';
import { readLog } from '../cache/results.ts';
import type { Compiled } from './esbuild-compiler.ts';

interface Babel {
  transformSync(code: string, options: object): { readonly code?: string } | null;
}

const CONFIG_FILES = ['.babelrc', '.babelrc.json', '.babelrc.js', 'babel.config.js', 'babel.config.json', 'babel.config.cjs'];
const MODULE_SYNTAX = /^(import[\s{*'"]|export[\s{*])/m;

function babelOf(manifest: string): Babel | null {
  const { type, babel } = JSON.parse(readFileSync(manifest, 'utf8')) as { readonly type?: unknown; readonly babel?: unknown };
  const hasConfig = babel !== undefined || CONFIG_FILES.some((name) => existsSync(join(dirname(manifest), name)));
  if (type === 'module' || !hasConfig) return null;
  return attempt(() => nodeModule.createRequire(manifest)('@babel/core') as Babel) ?? null;
}

/** Call it outside the simulation. Returns null for a file that Node.js runs as it is. Every line keeps its place. */
export function compileWithBabel(path: string): Compiled | null {
  const text = readFileSync(path, 'utf8');
  const manifest = MODULE_SYNTAX.test(text) ? nodeModule.findPackageJSON(pathToFileURL(path)) : undefined;
  if (manifest === undefined || !manifest.endsWith('package.json')) return null;
  const options = { filename: path, cwd: dirname(manifest), retainLines: true, sourceMaps: false };
  const source = withoutPulse(() => babelOf(manifest)?.transformSync(text, options)?.code);
  // Babel's configuration depends on NODE_ENV, and may be code that reads any variable.
  if (source !== undefined) readLog()?.noteVariables();
  return source === undefined ? null : { format: MODULE_SYNTAX.test(source) ? 'module' : 'commonjs', source };
}
