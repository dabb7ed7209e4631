/** Recognises a process that the project runs with `tsx`. All its files have one tsconfig.json, and are compiled without `tsc`. */
import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { createFilesMatcher, createPathsMatcher, getTsconfig, parseTsconfig, type TsConfigResult } from 'get-tsconfig';
import { LightconeError, parseJson } from '../../../../base/core/index.ts';
import { parseScript, wordsOfCommands } from '../../../../base/node/shell-syntax.ts';
import type { NodeOption } from '../../../definition/index.ts';
import { workingDirectoryOf } from '../container/working-directory.ts';
import { afterRun } from '../process/after-run.ts';
import { type Life, outside, stopRun } from '../process/life.ts';
import { manifestOf, resolveInProject, type TsxSettings } from './typescript-project.ts';

const TSX = /(^|=|\/node_modules\/|\.bin\/)tsx([/@]|$)/;

const settings = new WeakMap<Life, TsxSettings>();
/** False in runs that earlier releases saved. */
let isDetecting = false;

export function detectTsxInThisRun(): void {
  isDetecting = true;
  afterRun(() => {
    isDetecting = false;
  });
}

export const tsxOf = (life: Life): TsxSettings | undefined => settings.get(life);

/** Processes with the same prefix resolve and compile alike, so they can share a cache's entries. */
export const cachePrefixOf = (life: Life): string => settings.get(life)?.key ?? '';

export function tsconfigOptionIn(words: readonly string[]): string | undefined {
  const parts = words.flatMap((word) => word.split(/=(.*)/, 2));
  const at = parts.findIndex((part) => part === '--tsconfig' || part === 'TSX_TSCONFIG_PATH');
  return at < 0 ? undefined : parts[at + 1];
}

/** As tsx, it ignores a broken tsconfig.json unless that was named. */
function readConfig(folder: string, named: string | undefined): TsConfigResult | null {
  const path = resolve(folder, named ?? '');
  try {
    return named === undefined ? getTsconfig(folder) : { path, config: parseTsconfig(path) };
  } catch (error) {
    if (named === undefined) return null;
    const problem = `the tsconfig of tsx, ${named}, cannot be read (${(error as Error).message})`;
    throw stopRun(new LightconeError('LC_FILE', `${problem}: correct --tsconfig or TSX_TSCONFIG_PATH`, { path }));
  }
}

const settingsOf = (config: TsConfigResult | null): TsxSettings => ({
  key: `tsx ${config?.path}\0`,
  configOf: config === null ? () => undefined : createFilesMatcher(config),
  aliasesOf: (config && createPathsMatcher(config)) ?? (() => []),
});

/** A definition names only the entry, so the scripts of its package say what runs it. */
function findInScripts(main: string, named: string | undefined): TsxSettings | undefined {
  const manifest = manifestOf(main);
  if (manifest === undefined) return undefined;
  const folder = dirname(manifest);
  const { scripts } = Object(parseJson(readFileSync(manifest, 'utf8'))) as { readonly scripts?: object };
  if (!JSON.stringify(scripts ?? {}).includes('tsx')) return undefined;
  const startFirst = Object.entries({ start: '', ...scripts }).filter(([name, text]) => name === 'start' || String(text).includes('tsx'));
  for (const [name, script] of startFirst)
    for (const command of wordsOfCommands(parseScript(String(script)))) {
      // nodemon and concurrently get the command as one word.
      const words = command.flatMap((word) => word.split(' '));
      const runsMain = words.some((word) => resolveInProject(resolve(folder, word), manifest) === main);
      const usesTsx = words.some((word) => TSX.test(word));
      if (runsMain && !usesTsx && name === 'start') return undefined;
      if (!runsMain || !usesTsx) continue;
      const config = readConfig(folder, tsconfigOptionIn(words) ?? named);
      // The build that runs in production has the metadata, which tsx cannot write.
      if (name === 'start' || config?.config.compilerOptions?.emitDecoratorMetadata !== true) return settingsOf(config);
    }
  return undefined;
}

function findSettings(life: Life, options: readonly NodeOption[]): TsxSettings | undefined {
  const { main, parent, env } = life;
  if (options.some(({ name, value }) => /^--(import|require|loader)$/.test(name) && TSX.test(value ?? '')))
    return settingsOf(readConfig(workingDirectoryOf(life), env.TSX_TSCONFIG_PATH));
  if (parent !== null) return tsxOf(parent);
  return main === null ? undefined : findInScripts(main, env.TSX_TSCONFIG_PATH);
}

/** Call it before the process loads a module. */
export function detectTsx(life: Life, options: readonly NodeOption[]): void {
  const found = isDetecting ? outside(() => findSettings(life, options)) : undefined;
  if (found !== undefined) settings.set(life, found);
}
