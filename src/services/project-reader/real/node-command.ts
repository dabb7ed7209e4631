/** The command that runs a module of the project with Node.js, also one in TypeScript. */
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { LightconeError } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { isTypeScriptLoader, packageFolderOf, parseNodeOptions } from '../../definition/index.ts';
import type { Command } from '../../real-runner/index.ts';
import { textOfFile } from '../files.ts';

/** Enums, namespaces, decorators, parameter properties, and relative imports without an extension. Node.js only strips types. */
const NEEDS_COMPILER =
  /^\s*(export\s+)?(const\s+)?(enum|namespace)\s+\w+\s*\{|^\s*@\w+\(|constructor\s*\(\s*(private|public|protected|readonly)\s|^(import|export)\s(?!type\s)[^;'"]*['"]\.\.?\/[^'"]*(?<!\.([cm]?[jt]s|json))['"]/m;

function resolveFrom(path: string, specifier: string): string | null {
  return attempt(() => createRequire(path).resolve(specifier)) ?? null;
}

/** Throws LC_USAGE. */
function typeScriptOptions(module: URL, source: string): readonly string[] {
  const path = fileURLToPath(module);
  const tsx = resolveFrom(path, 'tsx');
  if (tsx !== null) return ['--import', pathToFileURL(tsx).href];
  const isModule = path.endsWith('.mts') || /"type"\s*:\s*"module"/.test(textOfFile(join(packageFolderOf(module), 'package.json')));
  const tsNode = resolveFrom(path, isModule ? 'ts-node/esm/transpile-only' : 'ts-node/register/transpile-only');
  if (tsNode !== null) return isModule ? ['--loader', pathToFileURL(tsNode).href] : ['--require', tsNode];
  if (process.features.typescript && !path.endsWith('x') && !NEEDS_COMPILER.test(textOfFile(path))) return [];
  const what = `${relative('.', path)} is TypeScript that Node.js ${process.versions.node} cannot run by itself`;
  throw new LightconeError('LC_USAGE', `${source}: ${what}: install tsx in the project, or name the built file or a \`command\``, {
    source,
  });
}

/** Throws LC_USAGE for TypeScript that nothing in the project can run. */
export function nodeCommand(
  module: URL,
  start: { readonly execArgv: readonly string[]; readonly args: readonly string[]; readonly cwd: string },
  source: string,
): Command {
  const { execArgv, args, cwd } = start;
  const isProvidedFor = parseNodeOptions(execArgv).options.some(
    ({ name, value }) => /-types$/.test(name) || isTypeScriptLoader(value ?? ''),
  );
  const loader = /\.[cm]?tsx?$/.test(module.pathname) && !isProvidedFor ? typeScriptOptions(module, source) : [];
  return { file: process.execPath, args: [...loader, ...execArgv, fileURLToPath(module), ...args], cwd };
}
