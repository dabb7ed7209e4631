/**
 * Runs a command of a setup without a shell. Programs that only start other programs, such as npm and cross-env, are interpreted here.
 * What is left are Node.js programs, and each runs as a simulated process. So no part of a command can reach a real server or file.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { isRedirection, parseScript, type ShellCommand, splitAssignments } from '../../../../base/node/shell-syntax.ts';
import { envLaunchers } from './env-launchers.ts';
import { expandArgument, expandWord, unsupported } from './expansion.ts';
import { findProgram, nodeLaunchers, runProgramFile } from './node-launchers.ts';
import { packageManagers } from './package-managers.ts';
import { runPrisma } from './prisma.ts';
import { loadsTestData } from './seed-names.ts';
import { CommandError, type Failure, type Launcher, type Shell, type Work } from './work.ts';

const DEEPEST_NESTING = 20;
const PWD = /\$\(pwd\)|`pwd`/g;

/** The services run from the files that the project has now, so a step does too. */
const BUILD =
  /^(tsc|tsc-alias|tsup|swc|babel|esbuild|webpack|rimraf|del-cli|copyfiles|(nest|next|vite) build|(node )?ace build|rm -\w+ (\.\/)?(dist|build)\/?)( |$)/;
/** The databases are up before the first step. */
const WAIT = /^(sleep|wait-on|wait-port|wait-for(-it)?(\.sh)?|pg_isready)$/;

const failed = (reason: string): Failure => ({ reason, log: [] });

function* runShell(args: readonly string[], shell: Shell, name: string): Work {
  const at = args.findIndex((arg) => !arg.startsWith('-'));
  const [options, subject] = [args.slice(0, at).join(''), args[at]];
  if (subject === undefined) throw new CommandError(`${name} has nothing to run`, 'give it a file, or -c and a command');
  const path = resolve(shell.cwd, subject);
  if (!options.includes('c') && !existsSync(path)) throw new CommandError(`there is no file ${path}`, 'correct the path, or set `cwd`');
  const text = options.includes('c') ? subject : readFileSync(path, 'utf8');
  if (/\$\{?[\d@*]/.test(text)) throw new CommandError(`${subject} uses the arguments of a shell script`, 'write its commands as steps');
  return yield* runScript(options.includes('e') ? `set -e\n${text}` : text, shell);
}

const launchers: ReadonlyMap<string, Launcher> = new Map(
  Object.entries({ ...packageManagers, ...envLaunchers, ...nodeLaunchers, prisma: runPrisma, sh: runShell, bash: runShell }),
);

export function* runWords(words: readonly string[], shell: Shell): Work {
  const [program, ...args] = words;
  if (program === undefined) return null;
  const name = basename(program);
  if (['echo', 'printf', 'true', ':'].includes(name)) return null;
  if (name === 'false') return failed('it ran `false`');
  if (name === 'exec') return yield* runWords(args, shell);
  if (BUILD.test([name, ...args].join(' '))) {
    shell.note(`skipped \`${words.slice(0, 3).join(' ')}\`, since a setup does not build`);
    return null;
  }
  if (WAIT.test(name)) return yield* runWords(args.includes('--') ? args.slice(args.indexOf('--') + 1) : [], shell);
  const launcher = !program.includes('/') || /(^|\/)\.?bin\//.test(program) ? launchers.get(name) : undefined;
  // Other launchers only lead to further commands, each of which gets here.
  const isLast = launcher === undefined || Object.hasOwn(nodeLaunchers, name);
  if (shell.rollout !== undefined && isLast && loadsTestData(words.join(' '), shell.isWithinSeed)) {
    shell.rollout.note(`\`${words.join(' ')}\` is taken for test data, so it does not run again`);
    return null;
  }
  if (launcher !== undefined) return yield* launcher(args, shell, name);
  return yield* runProgramFile(findProgram(program, shell), args, shell);
}

function assign(words: readonly string[], shell: Shell): Shell {
  const env = { ...shell.env };
  for (const [name, value] of splitAssignments(words).assignments) env[name] = expandWord(value, { ...env, PWD: shell.cwd });
  return { ...shell, env };
}

function changeDirectory(target: string | undefined, shell: Shell): Shell {
  const cwd = resolve(shell.cwd, target ?? '.');
  if (statSync(cwd, { throwIfNoEntry: false })?.isDirectory() === true) return { ...shell, cwd };
  throw new CommandError(`\`cd\` finds no folder ${cwd}`, 'correct the path, or set `cwd`');
}

/** Whether `set -e` is in force after `set` with these arguments. */
function errexitAfter(args: readonly string[], before: boolean): boolean {
  const options = args.map((arg, i) => (args[i + 1] === 'errexit' ? `${arg}e` : arg));
  return options.findLast((option) => /^[-+]\w*e/.test(option))?.startsWith('-') ?? before;
}

function* runList(items: readonly ShellCommand[], first: Shell, inheritsErrexit = false): Work {
  let shell = first;
  let failure: Failure | null = null;
  let exitsOnFailure = inheritsErrexit;
  for (const [i, { after, group, words: all }] of items.entries()) {
    if ((after === '&&' && failure !== null) || (after === '||' && failure === null)) continue;
    // `set -e` does not apply to a command on the left of && or ||.
    const isTested = (items[i + 1]?.after ?? ';') !== ';';
    const before: Failure | null = failure;
    failure = null;
    // The output is kept as the log of the step wherever the command sends it.
    const written = all.filter((word) => !isRedirection(word));
    const { rest } = splitAssignments(written);
    const words = rest.flatMap((word) => expandArgument(word, { ...shell.env, PWD: shell.cwd }, shell.cwd));
    if (words[0] === 'exit' && words[1] !== '0') return before ?? (words[1] === undefined ? null : failed(`it ran \`exit ${words[1]}\``));
    if (before !== null) shell.note('went on after a command that failed');
    if (words[0] === 'exit') return null;
    if (group !== undefined) failure = yield* runList(group, shell, exitsOnFailure && !isTested);
    else if (rest.length === 0 || words[0] === 'export') shell = written.reduce((last, word) => assign([word], last), shell);
    else if (words[0] === 'cd') shell = changeDirectory(words[1], shell);
    else if (words[0] === 'set') exitsOnFailure = errexitAfter(words.slice(1), exitsOnFailure);
    else failure = yield* runWords(words, assign(written, shell));
    if (failure !== null && exitsOnFailure && !isTested) return failure;
  }
  return failure;
}

/** Throws a CommandError. */
export function* runScript(text: string, shell: Shell): Work {
  if (shell.depth >= DEEPEST_NESTING)
    throw new CommandError('its scripts call each other without end', 'name the command that they should run');
  const plain = text.replace(PWD, () => `\${PWD}`);
  const commands = parseScript(plain, (what) => {
    throw unsupported(what);
  });
  return yield* runList(commands, { ...shell, depth: shell.depth + 1 });
}
