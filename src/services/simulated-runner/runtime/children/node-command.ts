/** Recognises the commands that start Node.js, also behind a shell, and runs them in a child process. */
import { basename, parse, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isLiteral, parseScript, splitAssignments, unquote, wordsOfCommands } from '../../../../base/node/shell-syntax.ts';
import { describeUnknownOption, type NodeOption, parseNodeOptions } from '../../../definition/index.ts';
import { type Life, outside, refuse } from '../process/life.ts';
import { setArguments } from '../process/process.ts';
import { evaluate, findEntry } from '../start/entry.ts';
import { launch, loadEnvFiles } from '../start/launch.ts';

/** As Node.js hands them to libuv. `args` begins with the name of the program. */
export interface SpawnOptions {
  readonly file: string;
  readonly args: readonly string[];
  readonly shell?: unknown;
}

export interface NodeCommand {
  /** The assignments before the command of a shell. */
  readonly variables: { readonly [name: string]: string };
  readonly execArgv: readonly string[];
  /** The code of `-e` or `-p`. */
  readonly code: { readonly text: string; readonly isPrinted: boolean } | null;
  readonly script: string | null;
  readonly args: readonly string[];
}

/** The exit code of Node.js for an invalid argument. */
const BAD_OPTION = 9;

/** The program that is asked for: behind a shell, the first word that assigns no variable. */
export function programOf({ file, args, shell }: SpawnOptions): string {
  const words = shell ? wordsOfCommands(parseScript(String(args.at(-1)))).flat() : [file];
  return words.find((word) => !word.includes('=')) ?? file;
}

export const isNode = (program: string): boolean => program === process.execPath || basename(program) === 'node';

function splitScript(life: Life, script: string): Pick<NodeCommand, 'variables'> & { readonly words: readonly string[] } {
  const refuseScript = (): never => {
    throw refuse(life.name, 'a shell command that does more than start node', 'use `fork` or `execFile`');
  };
  const [{ words = [], group } = {}, ...others] = parseScript(script, refuseScript);
  if (group !== undefined || others.length > 0 || !words.every(isLiteral)) refuseScript();
  const { assignments, rest } = splitAssignments(words.map((word) => unquote(word)));
  return { variables: Object.fromEntries(assignments), words: rest.slice(1) };
}

/** Call it for a program that `isNode`. Throws LC_NOT_SIMULATED. */
export function parseNodeCommand(life: Life, { args, shell }: SpawnOptions): NodeCommand {
  const { variables, words } = shell ? splitScript(life, String(args.at(-1))) : { variables: {}, words: args.slice(1) };
  const { options, rest } = parseNodeOptions(words);
  const execArgv = words.slice(0, words.length - rest.length).filter((word) => word !== '--');
  const text = options.findLast(({ name, value }) => (name === '--eval' || name === '--print') && value !== null)?.value ?? null;
  if (text !== null)
    return { variables, execArgv, code: { text, isPrinted: options.some(({ name }) => name === '--print') }, script: null, args: rest };
  if (rest.length === 0 && !options.some(({ name }) => name === '--version'))
    throw refuse(life.name, 'node without a file or `-e`', 'name the file that the child process runs');
  return { variables, execArgv, code: null, script: rest[0] ?? null, args: rest.slice(1) };
}

/** What reports call the child: the name of its script. */
export const labelOf = ({ script }: NodeCommand): string => (script === null ? 'node' : parse(script).name.replace(/[^\w.-]/g, '_'));

function runCode({ text, isPrinted }: NonNullable<NodeCommand['code']>, options: readonly NodeOption[]): unknown {
  // `fork` leaves the code out of the options that it passes on.
  Object.assign(process, { _eval: text });
  const printing = `((result) => process.on('exit', () => console.log(result)))(eval(${JSON.stringify(text)}))`;
  return evaluate(isPrinted ? printing : text, '[eval]', options);
}

/** Within the child. Resolves when its entry has run to the end. */
export async function runNodeCommand(life: Life, { execArgv, code, script, args }: NodeCommand): Promise<unknown> {
  const { options } = parseNodeOptions(execArgv);
  if (options.some(({ name }) => name === '--version')) return console.log(process.version);
  const unknown = options.find((option) => outside(() => describeUnknownOption([option])) !== null);
  if (unknown !== undefined) {
    console.error(`${process.execPath}: bad option: ${unknown.name}`);
    process.exit(BAD_OPTION);
  }
  const path = script === null ? null : resolve(script);
  life.main = path === null ? null : findEntry(path);
  setArguments(life, { execArgv, args });
  if (path !== null) process.argv[1] = path;
  loadEnvFiles(execArgv);
  if (options.some(({ name }) => name === '--expose-gc')) Object.assign(globalThis, { gc: () => undefined });
  const ofLaunch = options.filter(({ name }) => name !== '--eval' && name !== '--print');
  const words = ofLaunch.map(({ name, value }) => (value === null ? name : `${name}=${value}`));
  return await launch(life, words, code === null ? pathToFileURL(life.main as string).href : () => runCode(code, options));
}
