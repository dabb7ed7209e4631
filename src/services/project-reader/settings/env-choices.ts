/**
 * Decides which env files a definition names. It names those that something outside the service's code would load: the start script,
 * Next.js or Compose. It leaves the others to the service's own loader, because a variable that is already set would overrule them.
 */
import { posix } from 'node:path';
import { parseNodeOptions, readEnvFiles, type Variables } from '../../definition/index.ts';
import { isReadableFile, pathFrom, withParentFolders } from '../files.ts';
import type { Start } from '../start-script.ts';
import { findCompose } from './compose/compose.ts';
import { exampleOf, findEnvFiles, isExample } from './env-files.ts';
import { cascadeOf, findLoadedFiles } from './env-loaders.ts';

/** One way to give a service its variables. In both lists, a later file wins. */
export interface EnvChoice {
  /** The files that the definition names. */
  readonly preloaded: readonly string[];
  /** The files that the service loads by itself. */
  readonly selfLoaded: readonly string[];
  /** Compose would load the files, so the service's `environment` overrides them. */
  readonly isFromCompose?: boolean;
}

export const NO_ENV_FILES: EnvChoice = { preloaded: [], selfLoaded: [] };

export const envPathsOf = ({ preloaded, selfLoaded }: EnvChoice): readonly string[] => [...selfLoaded, ...preloaded];
/** Whether it has a developer's own file, whose values must not be copied. */
export const hasOwnFile = (choice: EnvChoice): boolean => !envPathsOf(choice).every(isExample);
/** Throws LC_FILE. */
export const readEnvChoice = (choice: EnvChoice): Variables => readEnvFiles(envPathsOf(choice));

/** The files that the start command loads. A later file wins. */
export function filesOfStart({ folder, entry, execArgv, args, env }: Start): readonly string[] {
  const { options } = parseNodeOptions(execArgv);
  const ofDotenv = args.map((word) => /^dotenv_config_path=(.+)/.exec(word)?.[1]).find(Boolean) ?? env.DOTENV_CONFIG_PATH;
  const names = [
    entry.includes('.next/') ? cascadeOf('production') : [],
    ofDotenv ?? (execArgv.includes('dotenv/config') ? '.env' : []),
    options.flatMap(({ name, value }) => (name.startsWith('--env-file') ? (value ?? []) : [])),
  ];
  return names.flat().map((name) => pathFrom(folder, name));
}

/** Removes the options for env files that are absent, or that the definition names instead. */
export function withoutEnvOptions(start: Start, { preloaded }: EnvChoice): Start {
  const kept = parseNodeOptions(start.execArgv).options.filter(({ name, value }) => {
    if (!name.startsWith('--env-file')) return true;
    const path = pathFrom(start.folder, value ?? '');
    return isReadableFile(path) ? !preloaded.includes(path) : name !== '--env-file' && preloaded.length === 0;
  });
  return { ...start, execArgv: kept.flatMap(({ name, value }) => (value === null ? name : [name, value])) };
}

/** Replaces each absent file by its example. Examples come first, so that they override no real value. */
function withExamples(paths: readonly string[]): readonly string[] {
  const examples = paths.flatMap((path) => (isReadableFile(path) ? [] : (exampleOf(path) ?? [])));
  return [...new Set([...examples, ...paths.filter(isReadableFile)].toReversed())].toReversed();
}

const preloading = (paths: readonly string[]): EnvChoice => ({ preloaded: paths, selfLoaded: [] });

const cascadeIn = (folder: string): readonly string[] =>
  cascadeOf('development')
    .map((name) => posix.join(folder, name))
    .filter(isReadableFile);

/** The choices that follow from the start command and the code of the service. */
function choicesOfService(folder: string, start: Start | null): readonly EnvChoice[] {
  const ofStart = start === null ? [] : filesOfStart(start);
  const ofCode = findLoadedFiles(folder, start?.env.NODE_ENV).paths.filter((path) => !ofStart.includes(path));
  const asItIs = { preloaded: ofStart.filter(isReadableFile), selfLoaded: ofCode.filter(isReadableFile) };
  const completed = preloading(withExamples([...ofCode, ...ofStart]));
  const present = envPathsOf(asItIs);
  // A fresh clone may have `.env.development`, and still lack the file that each developer writes.
  const isFreshClone = completed.preloaded.length > present.length && !present.some((path) => /\.(env|local)$/.test(path));
  if (isFreshClone) return [completed, asItIs];
  // A single file has no order to get wrong, and the steps of `setup` may need it too.
  const isSingle = new Set([...present, ...cascadeIn(folder)]).size === 1;
  return [isSingle ? preloading(present) : asItIs, completed];
}

/** Alternatives, the best first. `folders` begins with that of the service. */
export function findEnvChoices(folders: readonly string[], start: Start | null = null): readonly EnvChoice[] {
  const { compose } = findCompose(folders, {});
  // Without `env_file`, the `.env` beside the compose file reaches the service through its `environment`.
  const interpolated = compose !== null && Object.keys(compose.variables).length > 0 ? [posix.join(compose.path, '../.env')] : [];
  const fromCompose = (paths: readonly string[]): EnvChoice => ({ ...preloading(withExamples(paths)), isFromCompose: true });
  const usualIn = (places: readonly string[]): readonly EnvChoice[] =>
    places.flatMap((place) => [cascadeIn(place), ...findEnvFiles(place).map((path) => [path])]).map(preloading);
  const choices = [
    ...choicesOfService(folders[0] ?? '.', start),
    fromCompose(compose?.envFiles ?? []),
    ...usualIn(folders),
    fromCompose(interpolated),
    ...usualIn(withParentFolders(folders)),
  ].filter((choice) => envPathsOf(choice).length > 0);
  return [...new Map(choices.map((choice) => [JSON.stringify(choice), choice])).values()];
}
