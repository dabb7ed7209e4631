/** Loads a module of the user (module-hooks.ts explains how). */
import { existsSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../../base/core/index.ts';

/** True if the name is a file of the user, not a built-in name. */
export const isModule = (name: string): boolean => /[\\/]/.test(name) || isCode(name);
export const isCode = (name: string): boolean => /\.[cm]?[jt]s$/.test(name);

let hooked = false;

/** Call it before the first simulation. Hooks that are registered later come first, and would load the TypeScript of a service. */
export async function registerUserHooks(): Promise<void> {
  if (hooked) return;
  hooked = true;
  // Node.js 20 has only the hooks that run in a thread of their own.
  if ('registerHooks' in nodeModule)
    nodeModule.registerHooks((await import('./module-hooks.ts')) as unknown as nodeModule.RegisterHooksOptions);
  else (nodeModule as typeof import('node:module')).register('./module-hooks.js', import.meta.url);
}

async function describeLoadError(error: unknown): Promise<string> {
  if (!(error instanceof SyntaxError)) return error instanceof Error ? error.message : String(error);
  const { describeSyntaxError } = await import('./syntax-error.ts');
  const { loadedSources } = await import('./module-hooks.ts');
  return describeSyntaxError(error, loadedSources) ?? error.message;
}

/** The default export of the module. Throws LC_FILE if the module cannot be loaded. */
export async function defaultExportOf(name: string): Promise<unknown> {
  const path = resolve(name);
  if (!existsSync(path)) throw new LightconeError('LC_FILE', `${name} cannot be read: there is no such file`, { path });
  if (!isCode(name)) throw new LightconeError('LC_FILE', `${name} is not a module: give a file of JavaScript or TypeScript`, { path });
  await registerUserHooks();
  try {
    return ((await import(pathToFileURL(path).href)) as { readonly default?: unknown }).default;
  } catch (error) {
    const said = (await describeLoadError(error)).split('\n')[0];
    const hint = said?.includes('does not provide an export named') ? ' (if it is a type, import it with `type`)' : '';
    throw new LightconeError('LC_FILE', `${name} cannot be loaded: ${said}${hint}`, { path }, error);
  }
}
