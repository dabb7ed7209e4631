/** The fields of a service that complete its start command: `node EXECARGV ENTRY ARGS`, in the folder `cwd`. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError, type OptionFields } from '../../core/index.ts';
import { type NodeOption, namesFile, parseNodeOptions, splitNodeOptions } from './node-options.ts';
import { describeUnknownOption } from './unknown-options.ts';

export interface StartFields {
  /** The options of `node` before the entry, such as `['--import', './instrument.js', '--env-file=.env']`. Paths begin at `cwd`. */
  readonly execArgv?: readonly string[];
  /** The arguments after the entry. */
  readonly args?: readonly string[];
  /**
   * The working directory. A text is a path, like `entry`. If `execArgv` names a file, the default is the folder of the entry's
   * `package.json`.
   */
  readonly cwd?: string | URL;
}

export interface StartCommand {
  readonly execArgv: readonly string[];
  readonly args: readonly string[];
  /** An absolute path. Null: the definition names none. */
  readonly cwd: string | null;
}

export const START_FIELDS: OptionFields<StartFields> = { execArgv: 'refuse', args: 'refuse', cwd: 'refuse' };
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
  const { cwd } = given;
  if (cwd === undefined) return { execArgv, args, cwd: null };
  if (typeof cwd !== 'string' && !(cwd instanceof URL && cwd.protocol === 'file:'))
    throw invalid('cwd', `must be the path of a folder, not ${JSON.stringify(cwd)}`);
  const folder = String(cwd).startsWith('file:') ? fileURLToPath(cwd) : resolve(fileURLToPath(new URL('.', base)), String(cwd));
  if (!existsSync(folder) || !statSync(folder).isDirectory()) throw invalid('cwd', `${String(cwd)} is not a folder`, 'LC_FILE');
  return { execArgv, args, cwd: realpathSync(folder) };
}

/** Those of NODE_OPTIONS come first, as in Node.js. */
export const nodeOptionsOf = ({ execArgv }: StartCommand, fromEnvironment = ''): readonly NodeOption[] =>
  [splitNodeOptions(fromEnvironment), execArgv].flatMap((words) => parseNodeOptions(words).options);

/** The folder in which the service starts. Null: it needs none in particular. */
export function startFolderOf(entry: URL, command: StartCommand): string | null {
  if (command.cwd !== null || !nodeOptionsOf(command).some(namesFile)) return command.cwd;
  const own = dirname(realpathSync(entry));
  for (let folder = own; folder !== dirname(folder); folder = dirname(folder)) if (existsSync(join(folder, 'package.json'))) return folder;
  return own;
}
