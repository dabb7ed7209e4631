/** Turns the arguments and variables of a running process into a command that may be committed, and variables that may not. */
import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, delimiter, resolve } from 'node:path';
import { isFile } from '../../../base/node/optional-files.ts';
import { shellWord } from '../../../verdicts/report/index.ts';
import type { CopyManifest, Variables } from '../../definition/index.ts';
import { findAddresses } from '../../server-addresses/index.ts';
import { inheritedVariables } from '../real/environment.ts';
import { isPublicArgument } from './public-arguments.ts';

export interface TypedCommand {
  readonly command: string;
  readonly cwd: string;
  readonly variables: NonNullable<CopyManifest['variables']>;
}

export interface CommandOptions {
  /** The variables of Lightcone's own process. */
  readonly own: Partial<Variables>;
  readonly port: number;
  /** The secret placeholders in an existing definition. These arguments stay private even if a tracked file now has their values. */
  readonly privateArguments: readonly string[];
  /** The prefix of placeholder names, which keeps a worker's placeholders apart from the server's. */
  readonly prefix?: string;
}

/** They belong to a terminal, a desktop, a proxy or the channel to a parent process, and not to the service. */
const OF_SESSION = [
  /^(_|PWD|OLDPWD|SHLVL|SHELL|PS\d|LINES|COLUMNS|WINDOWID|STY|LS_COLORS|HOSTNAME|EDITOR|(FORCE_)?COLOR(TERM)?|\w*DISPLAY|GPG_TTY)$/,
  /^(TERM$|(TERM|TMUX|SSH|XDG_SESSION|DBUS|GNOME|KONSOLE|KITTY|VSCODE|WT|WSL|DIRENV|BASH_FUNC|LIGHTCONE|npm_config)(_|$))/,
  /^(NODE_(CHANNEL_\w+|UNIQUE_ID)|WATCH_REPORT_DEPENDENCIES|RUN_MAIN|WERKZEUG_(RUN_MAIN|SERVER_FD)|LISTEN_(FDS|PID)|NOTIFY_SOCKET)$/,
  /^(https?|all|ftp|grpc|no)_proxy$/i,
];
/** A reloader would poll the files, and restart the service when an experiment restores them. */
const RELOAD_OPTION = /^--(reload|watch-path=.*|inspect(-brk|-wait)?(=.*)?)$/;
const WITHOUT_RELOADER = [
  [/(manage\.py|django(-admin)?) runserver/, '--noreload'],
  [/(^|[ /])flask (.* )?run\b|\bfastapi dev\b|\bartisan serve\b/, '--no-reload'],
] as const;

/** The variables of the service that it would not inherit from `own`. An address that only `own` has must not reach it. */
export function variablesBeyond(service: Variables, own: Partial<Variables>): TypedCommand['variables'] {
  const inherited = inheritedVariables(own);
  const addresses = new Set([service, inherited].flatMap(findAddresses).map(({ variable }) => variable));
  const isKept = ([name, value]: readonly [string, string]): boolean =>
    (value !== inherited[name] || addresses.has(name)) && !OF_SESSION.some((pattern) => pattern.test(name));
  const absent = [...addresses].filter((name) => !(name in service));
  return Object.fromEntries([...Object.entries(service).filter(isKept), ...absent.map((name) => [name, null])]);
}

/** Quotes an argument for the shell, and writes the working folder as $PWD and the home folder as $HOME. */
function portableWord(word: string, cwd: string): string {
  const [variable, folder] = word.includes(`${cwd}/`) || word === cwd ? ['"$PWD"', cwd] : ['"$HOME"', homedir()];
  if (folder === '/') return shellWord(word);
  if (word === folder) return variable;
  return word
    .split(`${folder}/`)
    .map((part) => (part === '' && word !== '' ? '' : shellWord(part)))
    .join(`${variable}/`);
}

function withoutReloader(words: readonly string[]): readonly string[] {
  const line = words.filter((word) => word.startsWith('/') || !word.includes(' ')).join(' ');
  const [, option] = WITHOUT_RELOADER.find(([server]) => server.test(line)) ?? [];
  // After the name of a script, `--watch` may have a value.
  const isOfRuntime = (i: number): boolean => words.slice(1, i).every((word) => /^(-|run$)/.test(word));
  const isPartOfReloadOption = (i: number): boolean =>
    words.slice(Math.max(0, i - 1), i + 1).some((word) => /^--reload-(dir|include|exclude)$/.test(word));
  const kept = words.filter(
    (word, i) =>
      word !== option && !isPartOfReloadOption(i) && !RELOAD_OPTION.test(word) && !(/^--(watch|hot)$/.test(word) && isOfRuntime(i)),
  );
  return option === undefined ? kept : [...kept, option];
}

/** Null if the process has replaced its arguments with a title that is no command. */
export function typedCommandOf(
  given: readonly string[],
  cwd: string,
  service: Variables,
  { own, port, privateArguments, prefix: owner = '' }: CommandOptions,
): TypedCommand | null {
  const locate = (program: string): string | undefined =>
    (program.includes('/') ? [''] : (service.PATH ?? '').split(delimiter)).map((folder) => resolve(cwd, folder, program)).find(isFile);
  const isTitle = given.length === 1 && locate(given[0] ?? '') === undefined;
  const [program = '', ...args] = withoutReloader(isTitle ? given.join().trim().split(/ +/) : given);
  if (locate(program) === undefined || (isTitle && /[([]/.test(args.join()))) return null;
  const variables = { ...variablesBeyond(service, own) };
  const context = { cwd, port, isProgram: (name: string): boolean => locate(name) !== undefined };
  const written = args.map((word, i) => {
    const [, prefix = '', value = ''] = /^(-(?:[-DX][\w.-]+|[a-z._-]+)=(?=[^=]))?(.*)$/s.exec(word) ?? [];
    const [option, variable] = [prefix || (/^-[\w.-]+$/.exec(args[i - 1] ?? '')?.[0] ?? ''), `${owner}SECRET_ARGUMENT_${i + 1}`];
    const wasPrivate = !value.startsWith('--') && privateArguments.some((each) => each.endsWith(`"$${variable}"`));
    if (!wasPrivate && isPublicArgument(value, option, context)) return portableWord(word, cwd);
    variables[variable] = value;
    return `${prefix}"$${variable}"`;
  });
  const inPath = locate(basename(program));
  const short = inPath !== undefined && [inPath, realpathSync(inPath)].includes(program) ? basename(program) : program;
  return { command: [portableWord(short, cwd), ...written].join(' '), cwd, variables };
}
