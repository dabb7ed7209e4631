/** What `node` does with its command line: env files, preloads, and then the entry. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../../../../base/core/index.ts';
import {
  canBeSimulated,
  describeUnknownOption,
  isTypeScriptLoader,
  type NodeOption,
  parseNodeOptions,
  splitNodeOptions,
} from '../../../definition/index.ts';
import { workingDirectoryOf } from '../container/working-directory.ts';
import { load } from '../modules/load.ts';
import { registerAsyncHooks } from '../modules/module-hooks.ts';
import { detectTsx } from '../modules/tsx-process.ts';
import { type Life, outside, refuse, stopRun } from '../process/life.ts';

const optionsIn = (words: readonly string[]): readonly NodeOption[] => parseNodeOptions(words).options;

/** Within the process: loads the files that its `--env-file` options name. */
export function loadEnvFiles(execArgv: readonly string[]): void {
  // A variable that is set stays, and a later file overrides an earlier one.
  for (const { name, value } of optionsIn(execArgv).toReversed())
    if (value !== null && (name === '--env-file' || (name === '--env-file-if-exists' && existsSync(value)))) process.loadEnvFile(value);
}

const valuesOf = (options: readonly NodeOption[], wanted: string): readonly string[] =>
  options.flatMap(({ name, value }) => (name === wanted && value !== null && !isTypeScriptLoader(value) ? [value] : []));

/**
 * Within the process: runs the preloads of NODE_OPTIONS and `execArgv`, and then `entry`, which is a URL or a function that evaluates
 * code. Set `life.main` and the arguments first. Resolves when the entry has run to its end.
 */
export async function launch(life: Life, execArgv: readonly string[], entry: string | (() => unknown)): Promise<unknown> {
  const fromEnvironment = optionsIn(splitNodeOptions(life.env.NODE_OPTIONS ?? ''));
  const unknown = outside(() => describeUnknownOption(fromEnvironment));
  if (unknown !== null) throw stopRun(new LightconeError('LC_USAGE', `NODE_OPTIONS of ${life.name} ${unknown}`));
  const options = [...fromEnvironment, ...optionsIn(execArgv)];
  const other = options.find((option) => !canBeSimulated(option));
  if (other !== undefined) throw refuse(life.name, `the option ${other.name} of node`, 'leave it out of `execArgv` and NODE_OPTIONS');
  detectTsx(life, options);
  const parentURL = pathToFileURL(join(workingDirectoryOf(life), '[start]')).href;
  for (const specifier of valuesOf(options, '--require')) createRequire(parentURL)(specifier);
  for (const specifier of valuesOf(options, '--loader')) registerAsyncHooks(life, specifier, { parentURL });
  for (const specifier of valuesOf(options, '--import')) await load(specifier, parentURL);
  return await (typeof entry === 'string' ? load(entry) : entry());
}
