/** Finds the env files that the services of a program may read, and makes the redactor for their secrets. */

import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseEnv } from 'node:util';
import { getOrCreate } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { isFile, namesIn } from '../../../base/node/optional-files.ts';
import { COPY_MANIFEST, readCopy, variablesOfCopy } from '../copy.ts';
import type { CheckedService } from '../definition.ts';
import { readDotenv, readEnvFile, type Variables } from '../env-file.ts';
import { nodeOptionsOf, PLAIN_START, preloadedFilesOf, startFolderOf } from '../start-fields.ts';
import { type PublicNames, publicNamesOf } from './public-names.ts';
import { type Redactor, redactorOfSecrets } from './redactor.ts';
import { secretsOfVariable } from './secret-values.ts';
import { unobserved } from './unobserved.ts';

/** `.env`, `.env.local`, `.envrc`, `app.env`. */
export const ENV_FILE = /^\.env(rc|[._-].*)?$|\.env$/;
const EXAMPLE = /(^|[._-])(ex[ae]mpl[eo]|ejemplo|sample|template|tpl|dist|defaults|schema)([._-]|$)/i;
/** Tools give a process these variables, with the project's paths and names. */
const OF_TOOLS = /^(npm_|CONDA_|BUNDLER?_|NODE(_OPTIONS)?$)|(PATH|HOME|CWD|ROOT|LIB|_MODULE|_APP|_PROMPT)$/;
const SUBFOLDERS = ['.', 'env', 'config'];

const envFilesIn = (folder: string): readonly string[] =>
  namesIn(folder).flatMap((name) => (ENV_FILE.test(name) ? [join(folder, name)] : []));

/** Each variable as it is written and as it is expanded. A file that cannot be read cannot be read by a service either. */
export function variablesIn(path: string): readonly (readonly [string, string])[] {
  const tryRead = (read: () => Partial<Variables>): readonly (readonly [string, string])[] =>
    Object.entries(attempt(read) ?? {}).map(([name, value = '']) => [name, value]);
  // A named pipe would block, and a folder `.env` is Python's.
  if (!isFile(path)) return [];
  if (basename(path) === COPY_MANIFEST)
    return tryRead(() => variablesOfCopy(readCopy(dirname(path)))).filter(([name]) => !OF_TOOLS.test(name));
  // A service may read the file with either parser.
  const parsed = [...tryRead(() => readDotenv(path)), ...tryRead(() => parseEnv(readFileSync(path, 'utf8').replace(/=[ \t]+$/gm, '=')))];
  const written = parsed.filter(([, value]) => !/\$\{\w+\}/.test(value));
  return [...written, ...tryRead(() => readEnvFile(path))];
}

export const isExample = (path: string): boolean => EXAMPLE.test(basename(path));

export function secretsIn(path: string): readonly string[] {
  // What was copied from an example file beside it is public.
  const examples = new Set(envFilesIn(dirname(path)).filter(isExample).flatMap(variablesIn).map(String));
  return variablesIn(path).flatMap(([name, value]) => (examples.has(String([name, value])) ? [] : secretsOfVariable(name, value)));
}

/** Returns a function that hides the secrets of these files in a text. Missing files and examples such as `.env.example` are ignored. */
export const createRedactor = (envFiles: readonly string[], names?: PublicNames): Redactor =>
  redactorOfSecrets([...new Set(envFiles)].filter((path) => !isExample(path)).flatMap(secretsIn), names);

/** The folder and those above it, up to the root of its repository, or else up to the outermost package. */
export function foldersUpFrom(start: string): readonly string[] {
  const folders = [start];
  for (let folder = dirname(start); ![homedir(), dirname(folder)].includes(folder); folder = dirname(folder)) folders.push(folder);
  const root = folders.findIndex((folder) => existsSync(join(folder, '.git')));
  const last = root >= 0 ? root : folders.findLastIndex((folder) => existsSync(join(folder, 'package.json')));
  return folders.slice(0, Math.max(0, last) + 1);
}

/** The env files of the project that holds this folder. */
export const envFilesAround = (folder: string): readonly string[] =>
  unobserved(() => foldersUpFrom(resolve(folder)).flatMap((each) => SUBFOLDERS.flatMap((name) => envFilesIn(join(each, name)))));

export function envFilesOf(program: CheckedService): readonly string[] {
  return (program.instances ?? [program]).flatMap(({ entry, command = PLAIN_START }) => {
    const folder = startFolderOf(entry, command) ?? process.cwd();
    const named = [
      ...nodeOptionsOf(command).flatMap(({ name, value }) => (name.startsWith('--env-file') && value !== null ? [value] : [])),
      ...command.args.flatMap((word) => /^dotenv_config_path=(.+)/.exec(word)?.[1] ?? []),
      ...preloadedFilesOf(command),
      ...(program.checkedCopy === undefined ? [] : [join(program.checkedCopy.folder, COPY_MANIFEST)]),
    ];
    return [...named.map((path) => resolve(folder, path)), ...[folder, dirname(fileURLToPath(entry))].flatMap(envFilesAround)];
  });
}

type Releases = readonly [current: CheckedService, ...earlier: CheckedService[]];

const redactorOfReleases = (releases: Releases): Redactor =>
  unobserved(() => createRedactor([...releases.flatMap(envFilesOf), ...envFilesAround(process.cwd())], publicNamesOf(releases[0])));

const redactors = new WeakMap<CheckedService, Redactor>();

/** Hides the secrets of the env files in the folders of the services, and of those that their commands name. */
export function redactorOf(program: CheckedService): Redactor {
  return getOrCreate(redactors, program, () => redactorOfReleases([program]));
}

/** Gives two releases of a program one redactor, which hides the secrets of both. */
export function shareRedactor(releases: Releases): void {
  const redactor = redactorOfReleases(releases);
  for (const program of releases) redactors.set(program, redactor);
}
