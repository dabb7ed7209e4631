/** The fields of a service that complete its start command: `node EXECARGV ENTRY ARGS` or a line for the shell, in the folder `cwd`. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError, type OptionFields } from '../../base/core/index.ts';
import { type NodeOption, namesFile, parseNodeOptions } from './node-options.ts';
import { describeUnknownOption } from './unknown-options.ts';

export interface StartFields {
  /** The options of `node` before the entry, such as `['--import', './instrument.js', '--env-file=.env']`. Paths begin at `cwd`. */
  readonly execArgv?: readonly string[];
  /** The arguments after the entry. */
  readonly args?: readonly string[];
  /**
   * The working directory. A text is a path, like `entry`. With `envFile`, or if `execArgv` names a file, the default is the
   * folder of the entry's `package.json`.
   */
  readonly cwd?: string | URL;
  /** A file of variables, such as `.env.example`. The service gets those that are not set otherwise, and finds the file as its `.env`. */
  readonly envFile?: string | URL;
  /** Further files of variables, as in Compose's `env_file`. A later file wins, and each wins over `envFile`. */
  readonly envFiles?: readonly (string | URL)[];
}

export interface StartCommand {
  readonly execArgv: readonly string[];
  readonly args: readonly string[];
  /** An absolute path. Null: the definition names none. */
  readonly cwd: string | null;
  /** An absolute path. */
  readonly envFile?: string;
  /** Absolute paths. */
  readonly envFiles?: readonly string[];
  /** The `command` of the service, which has no entry then. */
  readonly line?: string;
}

export const START_FIELDS: OptionFields<StartFields> = {
  execArgv: 'refuse',
  args: 'refuse',
  cwd: 'refuse',
  envFile: 'refuse',
  envFiles: 'refuse',
};
export const PLAIN_START: StartCommand = { execArgv: [], args: [], cwd: null };

/** Throws LC_USAGE or LC_FILE. `path` is what stands before the names of the fields in a message. */
export function checkedCommand(given: { readonly [field: string]: unknown }, path: string, source: string, base: URL): StartCommand {
  const invalid = (field: string, what: string, code: 'LC_USAGE' | 'LC_FILE' = 'LC_USAGE'): Error =>
    new LightconeError(code, `${source}: \`${path}${field}\` ${what}`, { source });
  const [execArgv = [], args = []] = ['execArgv', 'args'].map((field) => {
    const words = given[field] ?? [];
    if (Array.isArray(words) && words.every((word) => typeof word === 'string')) return words;
    throw invalid(field, `must be a list of strings, one for each word, not ${JSON.stringify(words)}`);
  });
  const { options, rest } = parseNodeOptions(execArgv);
  const wrong = rest[0] ?? options.find((option) => /\s/.test(option.name) || (namesFile(option) && !option.value))?.name;
  if (wrong !== undefined)
    throw invalid('execArgv', `must be options of node with their values, such as ['--import', './a.js'], not ${JSON.stringify(wrong)}`);
  const unknown = describeUnknownOption(options);
  if (unknown !== null) throw invalid('execArgv', unknown);
  const locate = (field: string, value: unknown): string => {
    const kind = field === 'cwd' ? 'folder' : 'file';
    if (typeof value !== 'string' && !(value instanceof URL && value.protocol === 'file:'))
      throw invalid(field, `must be the path of a ${kind}, not ${JSON.stringify(value)}`);
    const place = String(value).startsWith('file:') ? fileURLToPath(value) : resolve(fileURLToPath(new URL('.', base)), String(value));
    if (!existsSync(place) || statSync(place).isDirectory() !== (kind === 'folder'))
      throw invalid(field, `${String(value)} is not a ${kind}: create it, or name another`, 'LC_FILE');
    return realpathSync(place);
  };
  const { cwd, envFile, envFiles } = given;
  if (envFiles !== undefined && !Array.isArray(envFiles))
    throw invalid('envFiles', `must be a list of paths, not ${JSON.stringify(envFiles)}`);
  return {
    execArgv,
    args,
    cwd: cwd === undefined ? null : locate('cwd', cwd),
    ...(envFile !== undefined && { envFile: locate('envFile', envFile) }),
    ...(envFiles !== undefined && { envFiles: envFiles.map((file) => locate('envFiles', file)) }),
  };
}

/** The folder of the definition, or its parent if that folder is named `lightcone`. */
function projectFolderOf(base: URL): string {
  const folder = resolve(fileURLToPath(new URL('.', base)));
  return basename(folder) === 'lightcone' ? dirname(folder) : folder;
}

/** The same as `checkedCommand`, for a service with a `command`. */
export function checkedShellCommand(given: { readonly [field: string]: unknown }, path: string, source: string, base: URL): StartCommand {
  const invalid = (what: string): Error => new LightconeError('LC_USAGE', `${source}: \`${path}command\` ${what}`, { source });
  const { command: line } = given;
  // The value is not shown, because a command may hold a password.
  if (typeof line !== 'string' || line.trim() === '' || line.includes('\0'))
    throw invalid("must be a line for the shell, such as 'bin/rails server'");
  if (given.entry !== undefined) throw invalid('and `entry` do not go together: leave one out');
  const ofNode = ['execArgv', 'args'].find((field) => given[field] !== undefined);
  if (ofNode !== undefined) throw invalid(`and \`${ofNode}\` do not go together: write the arguments into the command`);
  const checked = checkedCommand(given, path, source, base);
  return { ...checked, cwd: checked.cwd ?? projectFolderOf(base), line };
}

export const nodeOptionsOf = ({ execArgv }: StartCommand): readonly NodeOption[] => parseNodeOptions(execArgv).options;

/** The files of `envFile` and `envFiles`. A later file wins. */
export const preloadedFilesOf = ({ envFile, envFiles = [] }: StartCommand = PLAIN_START): readonly string[] =>
  [envFile ?? [], envFiles].flat();

/** The options such as `--env-file=.env`, which a script of `setup` gets too. */
export const envFileOptionsOf = (command: StartCommand): readonly string[] =>
  nodeOptionsOf(command).flatMap(({ name, value }) => (name.startsWith('--env-file') ? [`${name}=${value}`] : []));

/** The folder in which the service starts. Null: it needs none in particular. */
export function startFolderOf(entry: URL, command: StartCommand): string | null {
  const needsFolder = command.envFile !== undefined || nodeOptionsOf(command).some(namesFile);
  return command.cwd !== null || !needsFolder ? command.cwd : packageFolderOf(entry);
}

/** The folder of the entry's `package.json`, or else of the entry. */
export function packageFolderOf(entry: URL): string {
  const own = dirname(realpathSync(entry));
  for (let folder = own; folder !== dirname(folder); folder = dirname(folder)) if (existsSync(join(folder, 'package.json'))) return folder;
  return own;
}
