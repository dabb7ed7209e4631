/** Follows a script of `package.json` through package managers and wrappers, to the command that starts a service. */
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { parseDotenvCommand, parseManagerCommand, parseOptions } from '../../base/node/launchers.ts';
import { parseScript, type ShellCommand, splitAssignments, unquote, wordsOfCommands } from '../../base/node/shell-syntax.ts';
import { isTypeScriptLoader, namesFile, parseNodeOptions, splitNodeOptions } from '../definition/index.ts';
import { textOfFile } from './files.ts';
import { findMember, type Names, type Package, readPackage, type Workspace } from './workspaces.ts';

/** The command in which a script ends. */
export interface FinalCommand {
  /** The package in whose folder it runs. */
  readonly home: Package;
  readonly words: readonly string[];
  readonly env: Names;
  /** The options of node that stand for its wrappers. */
  readonly options: readonly string[];
  /** The parts of the script that a definition cannot carry. */
  readonly dropped: readonly string[];
}

/** How a service is started. `entry` and `folder` are paths from the working directory. */
export interface Start {
  readonly entry: string;
  readonly folder: string;
  readonly execArgv: readonly string[];
  readonly args: readonly string[];
  readonly env: Names;
  readonly dropped: readonly string[];
}

const RUNNER = /^(node|nodemon|node-dev|tsx|ts-node(-dev|-esm)?|tsnd|babel-node|babel-watch|bun)$/;
const PREFIX = /^(cross-env|env|exec|--)$/;
const DEEPEST = 8;

const isCode = (name: string): boolean => /\.[cm]?[jt]sx?$/.test(name);

/** Only a shell knows its value. */
const needsShell = (word: string): boolean => /[$`<>]/.test(word);

/** The source of a built file comes first: it needs no build, and is never out of date. Returns a path from `folder`. */
export function findFile(folder: string, paths: readonly string[]): string | null {
  const candidates = paths.flatMap((path) => {
    const source = path.replace(/^(\.\/)?(dist|build)\/(src\/)?(.*?)(\.[cm]?js)?$/, 'src/$4.ts');
    const inPlace = path.replace(/^(\.\/)?((dist|build)\/)?(.*?)(\.js)?$/, '$4.ts');
    return [
      source,
      path,
      `${path}.js`,
      posix.join(path, 'index.js'),
      inPlace,
      source.replace(/\.ts$/, '.js'),
      source.replace(/\.ts$/, '/index.ts'),
    ];
  });
  // The generator of Express writes `bin/www`.
  const isProgram = (path: string): boolean => isCode(path) || /^#!.*\bnode\b/.test(textOfFile(posix.join(folder, path)));
  return candidates.find((path) => isProgram(path) && !path.includes('node_modules/') && existsSync(posix.join(folder, path))) ?? null;
}

/** `npm run NAME`, `pnpm --filter api start`, `yarn workspace api start` and the like. */
function followManager(workspace: Workspace, command: FinalCommand, depth: number): FinalCommand {
  const [manager = '', ...own] = command.words;
  const { kind, words, folders, workspace: chosen } = parseManagerCommand(manager, own);
  if (kind === 'install' || chosen?.member === null) return command;
  const inFolder = folders.length === 0 ? command.home : readPackage(posix.join(command.home.folder, ...folders));
  const home = chosen === undefined ? inFolder : findMember(workspace, chosen.member);
  if (home === undefined) return command;
  const [name = '', ...args] = words;
  const script = kind === 'script' ? home.scripts?.[name] : undefined;
  if (script === undefined) return unwrap(workspace, { ...command, home, words }, depth + 1);
  const appended = args[0] === '--' ? args.slice(1) : args;
  return followList(workspace, { ...command, home, words: appended }, parseScript(String(script)), depth + 1);
}

function unwrap(workspace: Workspace, command: FinalCommand, depth: number): FinalCommand {
  const [first = '', ...words] = command.words;
  const next = (change: Partial<FinalCommand>): FinalCommand => unwrap(workspace, { ...command, words, ...change }, depth);
  const [name, value = ''] = splitAssignments([first]).assignments[0] ?? [];
  if (name === 'PORT' || (name !== undefined && needsShell(value))) return next({ dropped: [...command.dropped, `the variable ${name}`] });
  if (name === 'NODE_OPTIONS') return next({ options: [...command.options, ...splitNodeOptions(value)] });
  if (name !== undefined) return next({ env: { ...command.env, [name]: value } });
  if (PREFIX.test(first)) return next({});
  const load = (files: readonly string[], started: readonly string[]): FinalCommand =>
    next({ words: started, options: [...command.options, ...files.map((file) => `--env-file-if-exists=${file}`)] });
  if (/^dotenv(x|-cli)?$/.test(first)) {
    const { files, overrides, words: started } = parseDotenvCommand(first, words);
    // Unless it overrides, the first file wins here. In node the last file does.
    return load(overrides ? files : files.toReversed(), started);
  }
  if (first === 'env-cmd') {
    const { valuesOf, command: started } = parseOptions(words, /^(-[fe]|--file|--environments)$/);
    const [file = '.env'] = valuesOf('-f', '--file');
    if (valuesOf('-e', '--environments').length === 0 && !/\.(json|[cm]?js)$/.test(file)) return load([file], started);
  }
  return /^(npm|npx|pnpm|yarn)$/.test(first) && depth < DEEPEST ? followManager(workspace, command, depth) : command;
}

/** The last command of a script counts, without what reads its output. `outer.words` are appended to it. */
function followList(workspace: Workspace, outer: FinalCommand, commands: readonly ShellCommand[], depth: number): FinalCommand {
  const main = commands.findLast(({ after }) => after !== '|' && after !== '||');
  let { home } = outer;
  const dropped = [...outer.dropped];
  for (const command of commands.filter((each) => each !== main))
    for (const words of wordsOfCommands([command])) {
      if (words[0] === 'cd' && command.group === undefined) home = readPackage(posix.join(home.folder, words[1] ?? ''));
      else dropped.push(`\`${words.filter((word) => !word.includes('=')).join(' ')}\``);
    }
  const final = { ...outer, home, words: [...(main?.words ?? []).map((word) => unquote(word)), ...outer.words], dropped };
  return main?.group === undefined ? unwrap(workspace, final, depth) : followList(workspace, final, main.group, depth);
}

/** Null if the package has no such script. */
export function followScript(workspace: Workspace, home: Package, name: string): FinalCommand | null {
  const script = home.scripts?.[name];
  const dropped = home.scripts?.[`pre${name}`] === undefined ? [] : [`the script pre${name}`];
  if (script === undefined) return null;
  return followList(workspace, { home, words: [], env: {}, options: [], dropped }, parseScript(String(script)), 0);
}

/** The start of `entry`, a path from the command's folder, with the options among `words` that load something. */
export function startWith(command: FinalCommand, entry: string, words: readonly string[] = [], args: readonly string[] = []): Start {
  const { folder } = command.home;
  const [execArgv, dropped] = [[] as string[], [...command.dropped]];
  // Words that are no options of node belong to a runner such as nodemon.
  for (let left = [...command.options, ...words]; left.length > 0; ) {
    const { options, rest } = parseNodeOptions(left);
    left = rest.slice(1);
    for (const option of options) {
      const { name, value } = option;
      if (!namesFile(option) || value === null || needsShell(value) || isTypeScriptLoader(value))
        dropped.push(`\`${[name, value ?? []].flat().join(' ')}\``);
      else if (name.startsWith('--env-file') || !value.startsWith('./')) execArgv.push(name, value);
      else execArgv.push(name, `./${posix.normalize(findFile(folder, [value]) ?? value)}`);
    }
  }
  const end = args.findIndex(needsShell);
  if (end >= 0) dropped.push(`the arguments \`${args.slice(end).join(' ')}\``);
  return { entry: posix.join(folder, entry), folder, execArgv, args: end < 0 ? args : args.slice(0, end), env: command.env, dropped };
}

/** Null unless the command runs a file as a program. A file that is given to another tool is only its configuration. */
export function startOf(command: FinalCommand): Start | null {
  const { words, home } = command;
  const runner = words.findIndex((word) => RUNNER.test(word));
  const isOptionValue = (at: number): boolean => parseNodeOptions(words.slice(at - 1, at + 1)).options[0]?.value === words[at];
  const fileOf = (word: string): string | null => findFile(home.folder, [word === '.' ? (home.main ?? 'index.js') : word]);
  const at = words.findIndex((word, i) => i > runner && !isOptionValue(i) && (isCode(word) || fileOf(word) !== null));
  const entry = runner < 0 || at < 0 ? null : fileOf(words[at] as string);
  if (entry === null) return null;
  const wrapper = runner === 0 ? [] : [`\`${words.slice(0, runner).join(' ')}\``];
  return startWith({ ...command, dropped: [...command.dropped, ...wrapper] }, entry, words.slice(runner + 1, at), words.slice(at + 1));
}
