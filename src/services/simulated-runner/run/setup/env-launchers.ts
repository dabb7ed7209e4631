/** The programs that set variables and start another program: env, cross-env, env-cmd, dotenv-cli and dotenvx. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { parseDotenvCommand, parseOptions } from '../../../../base/node/launchers.ts';
import { splitAssignments } from '../../../../base/node/shell-syntax.ts';
import { type ReferenceSyntax, readDotenv, readEnvFile } from '../../../definition/index.ts';
import { expandVariables } from './expansion.ts';
import { CommandError, type Environment, type Launcher, type Shell, type Work } from './work.ts';

const locate = (file: string, { cwd, aliases }: Shell): string => aliases.get(resolve(cwd, file)) ?? resolve(cwd, file);

function* runWithAssignments(args: readonly string[], shell: Shell, name: string): Work {
  const { assignments, rest: words } = splitAssignments(args);
  const env = { ...shell.env, ...Object.fromEntries(assignments) };
  return yield* name === 'cross-env-shell' ? shell.runScript(words.join(' '), { ...shell, env }) : shell.runWords(words, { ...shell, env });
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
  const { files, overrides, words } = parseDotenvCommand(name, args);
  let shell = first;
  for (const file of files) shell = loadDotenv(shell, file, 'dotenv-expand', overrides);
  return yield* runWithAssignments(words, shell, 'env');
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
