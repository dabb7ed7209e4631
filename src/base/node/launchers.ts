/** What npm, pnpm, Yarn, dotenv-cli and dotenvx are asked to start. */

export interface ManagerCommand {
  /** `script`: a script of `package.json`, or for pnpm and Yarn a program of that name. `program`: that of an installed package. */
  readonly kind: 'script' | 'program' | 'install';
  /** The script, the program or the action that installs, and its arguments. */
  readonly words: readonly string[];
  /** The values of `--prefix` and the like. */
  readonly folders: string[];
  /** The option that chooses workspaces. Without a `member`, it chooses all. */
  workspace?: { readonly option: string; readonly member: string | null };
  /** The variables that stand for its other options. */
  readonly env: { [name: string]: string };
}

/** Moves the manager's own options from the front of the words into `command`. `everywhere`: up to `--`, as npm does. */
function takeOptions(command: ManagerCommand, words: readonly string[], everywhere = false): readonly string[] {
  const [left, rest] = [[...words], [] as string[]];
  for (let word = left.shift(); word !== undefined && word !== '--'; word = left.shift()) {
    const [option = '', attached] = word.split(/=(.*)/s);
    if (!word.startsWith('-') && (rest.length > 0 || !/^workspaces?$/.test(word))) rest.push(word);
    else if (/^(-w|--workspace|-F|--filter|workspace)$/.test(option))
      command.workspace = { option, member: attached ?? left.shift() ?? '' };
    else if (/^(-r|--recursive|-ws|--workspaces|workspaces)$/.test(option)) command.workspace = { option, member: null };
    else if (/^(--prefix|--cwd|--dir|-C)$/.test(option)) command.folders.push(attached ?? left.shift() ?? '.');
    else if (/^(-p|--package|--loglevel)$/.test(word)) left.shift();
    else if (word.startsWith('--')) command.env[`npm_config_${option.slice(2).replaceAll('-', '_')}`] = attached ?? 'true';
    if (rest.length > 0 && !everywhere) break;
  }
  return [...rest, ...left];
}

/** `manager` is npm, pnpm, yarn, npx or pnpx. */
export function parseManagerCommand(manager: string, args: readonly string[]): Readonly<ManagerCommand> {
  const command: ManagerCommand = { kind: 'script', words: [], folders: [], env: {} };
  const [action = 'install', ...rest] = manager.endsWith('px') ? ['exec', ...args] : takeOptions(command, args, manager === 'npm');
  if (['install', 'i', 'ci'].includes(action)) return { ...command, kind: 'install', words: [action, ...rest] };
  if (['exec', 'x', 'dlx'].includes(action)) {
    const [program = '', ...own] = takeOptions(command, rest);
    return { ...command, kind: 'program', words: [program.replace(/(?<=.)@[^/]*$/, ''), ...own] };
  }
  const isRun = action === 'run' || action === 'run-script';
  const words = isRun ? (manager === 'npm' ? rest : takeOptions(command, rest)) : [action, ...rest];
  return { ...command, words };
}

interface Options {
  /** The values of the options with one of these names, in order. A switch has the empty text. */
  valuesOf(...names: readonly string[]): readonly string[];
  readonly command: readonly string[];
}

/** Takes a launcher's options off the front of the command that it starts. */
export function parseOptions(args: readonly string[], takesValue: RegExp): Options {
  const [command, options] = [[...args], [] as (readonly [string, string])[]];
  while (command[0]?.startsWith('-')) {
    const [name = '', attached] = (command.shift() as string).split(/=(.*)/s);
    if (name === '--') break;
    options.push([name, attached ?? (takesValue.test(name) && command[0] !== '--' ? (command.shift() ?? '') : '')]);
  }
  return { command, valuesOf: (...names) => options.flatMap(([name, value]) => (names.includes(name) ? [value] : [])) };
}

interface DotenvCommand {
  /** Unless it `overrides`, the first file that has a variable wins. */
  readonly files: readonly string[];
  readonly overrides: boolean;
  /** The assignments among its options, and then the command. */
  readonly words: readonly string[];
}

export function parseDotenvCommand(name: string, args: readonly string[]): DotenvCommand {
  const isDotenvx = name === 'dotenvx' || args[0] === 'run';
  const { valuesOf, command } = parseOptions(isDotenvx ? args.slice(1) : args, /^(-[ecvf]|--env|--env-file)$/);
  const named = isDotenvx ? valuesOf('-f', '--env-file') : valuesOf('-e', '-f');
  const [cascade] = valuesOf('-c');
  const endings = cascade === undefined ? [''] : cascade === '' ? ['.local', ''] : [`.${cascade}.local`, '.local', `.${cascade}`, ''];
  return {
    files: (named.length === 0 ? ['.env'] : named).flatMap((file) => endings.map((ending) => file + ending)),
    overrides: valuesOf('-o', '--override', '--overload').length > 0,
    words: [...(isDotenvx ? valuesOf('-e', '--env') : valuesOf('-v')), ...command],
  };
}
