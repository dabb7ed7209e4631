/** The programs that set variables and start another program: env, cross-env, env-cmd, dotenv-cli and dotenvx. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { type ReferenceSyntax, readDotenv, readEnvFile } from '../../definition/env-file.ts';
import { expandVariables } from './shell-syntax.ts';
import { CommandError, type Environment, type Launcher, type Shell, type Work } from './work.ts';

const locate = (file: string, { cwd, aliases }: Shell): string => aliases.get(resolve(cwd, file)) ?? resolve(cwd, file);

const assignmentOf = (word: string): readonly [string, string] | null => {
  const [, name, value = ''] = /^([A-Za-z_]\w*)=(.*)$/s.exec(word) ?? [];
  return name === undefined ? null : [name, value];
};

function* runWithAssignments(args: readonly string[], shell: Shell, name: string): Work {
  const [words, env] = [[...args], { ...shell.env }];
  for (let pair = assignmentOf(words[0] ?? ''); pair !== null; pair = assignmentOf(words[0] ?? '')) {
    env[pair[0]] = pair[1];
    words.shift();
  }
  return yield* name === 'cross-env-shell' ? shell.runScript(words.join(' '), { ...shell, env }) : shell.runWords(words, { ...shell, env });
}

interface Options {
  /** The values of the options with one of these names, in order. A switch has the empty text. */
  valuesOf(...names: readonly string[]): readonly string[];
  readonly command: readonly string[];
}

function parseOptions(args: readonly string[], takesValue: RegExp): Options {
  const [command, options] = [[...args], [] as (readonly [string, string])[]];
  while (command[0]?.startsWith('-')) {
    const [name = '', attached] = (command.shift() as string).split(/=(.*)/s);
    if (name === '--') break;
    options.push([name, attached ?? (takesValue.test(name) && command[0] !== '--' ? (command.shift() ?? '') : '')]);
  }
  return { command, valuesOf: (...names) => options.flatMap(([name, value]) => (names.includes(name) ? [value] : [])) };
}

function withVariables(shell: Shell, variables: Environment, overrides: boolean): Shell {
  const added = Object.entries(variables).filter(([name]) => (overrides ? !shell.fixed.has(name) : shell.env[name] === undefined));
  return { ...shell, env: { ...shell.env, ...Object.fromEntries(added) } };
}

/** As dotenv with dotenv-expand loads a file. A missing one is no error. */
export function loadDotenv(shell: Shell, file: string, syntax: ReferenceSyntax, overrides = false): Shell {
  const path = locate(file, shell);
  if (!existsSync(path)) return shell;
  const written = readDotenv(path);
  const kept = Object.entries(shell.env).filter(([name]) => !overrides || shell.fixed.has(name) || !Object.hasOwn(written, name));
  return withVariables(shell, readEnvFile(path, Object.fromEntries(kept), syntax), overrides);
}

function* runDotenv(args: readonly string[], first: Shell, name: string): Work {
  const isDotenvx = name === 'dotenvx' || args[0] === 'run';
  const { valuesOf, command } = parseOptions(isDotenvx ? args.slice(1) : args, /^(-[ecvf]|--env|--env-file)$/);
  const named = isDotenvx ? valuesOf('-f', '--env-file') : valuesOf('-e');
  const [cascade] = valuesOf('-c');
  const endings = cascade === undefined ? [''] : [...(cascade === '' ? [] : [`.${cascade}.local`]), '.local', `.${cascade}`, ''];
  const overrides = valuesOf('-o', '--override', '--overload').length > 0;
  let shell = first;
  for (const file of named.length === 0 ? ['.env'] : named)
    for (const ending of endings) shell = loadDotenv(shell, file + ending, 'dotenv-expand', overrides);
  const assignments = isDotenvx ? valuesOf('-e', '--env') : valuesOf('-v');
  return yield* runWithAssignments([...assignments, ...command], shell, 'env');
}

function readForEnvCmd(path: string, environments: readonly string[]): Environment {
  if (/\.[cm]?[jt]s$/.test(path))
    throw new CommandError(`env-cmd would run ${basename(path)} for its variables`, "leave env-cmd out, and set them in the step's `env`");
  if (!path.endsWith('.json') && environments.length === 0) return readDotenv(path);
  const all = JSON.parse(readFileSync(path, 'utf8')) as { readonly [name: string]: object };
  const chosen = environments.length === 0 ? [all] : environments.map((name) => all[name] ?? {});
  return Object.fromEntries(chosen.flatMap((one) => Object.entries(one).map(([name, value]) => [name, String(value)])));
}

function* runEnvCmd(args: readonly string[], first: Shell): Work {
  const { valuesOf, command } = parseOptions(args, /^(-[fer]|--file|--environments|--rc-file)$/);
  const environments = valuesOf('-e', '--environments').flatMap((list) => list.split(','));
  const usual = environments.length === 0 ? ['.env', '.env.js', '.env.json'] : ['.env-cmdrc', '.env-cmdrc.js', '.env-cmdrc.json'];
  const named = valuesOf('-f', '--file', '-r', '--rc-file');
  const candidates = named.length === 0 || valuesOf('--fallback').length > 0 ? [...named, ...usual] : named;
  const path = candidates.map((file) => locate(file, first)).find(existsSync);
  // A fresh clone has no .env, and the step has the variables of the first service without it.
  if (path === undefined) first.note(`env-cmd found no ${candidates[0]}`);
  const variables = path === undefined ? {} : readForEnvCmd(path, environments);
  const shell = withVariables(first, variables, valuesOf('--no-override').length === 0);
  const words = valuesOf('-x', '--expand-envs').length === 0 ? command : command.map((word) => expandVariables(word, shell.env));
  return yield* valuesOf('--use-shell').length === 0 ? shell.runWords(words, shell) : shell.runScript(words.join(' '), shell);
}

export const envLaunchers: { readonly [name: string]: Launcher } = {
  env: runWithAssignments,
  'cross-env': runWithAssignments,
  'cross-env-shell': runWithAssignments,
  dotenv: runDotenv,
  'dotenv-cli': runDotenv,
  dotenvx: runDotenv,
  'env-cmd': runEnvCmd,
};
