/** Turns `node`, its TypeScript runners and the programs of installed packages into simulated processes. */
import { closeSync, existsSync, openSync, readFileSync, readSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isFile } from '../../../../base/node/optional-files.ts';
import { parseNodeOptions } from '../../../definition/index.ts';
import { fileSystemOf } from '../../runtime/disk/file-system.ts';
import { tsconfigOptionIn } from '../../runtime/modules/tsx-process.ts';
import { resolveInProject } from '../../runtime/modules/typescript-project.ts';
import type { Life } from '../../runtime/process/life.ts';
import { ancestorsOf } from '../releases/paths.ts';
import { runStartCommand } from '../start-command.ts';
import { adaptTypeScriptTools } from './typescript-tools.ts';
import { CommandError, type Launcher, type Shell, type Work } from './work.ts';

const NAME_SQL_FILES = "name its SQL file or folder as the step, such as './migrations', or a script that does the same with a driver";

/** The programs that a step is likely to name, and that are not written for Node.js. */
const OTHER_PROGRAMS: readonly (readonly [RegExp, string])[] = [
  [/^(docker|docker-compose|podman)$/, 'leave it out: the databases of `databases` are already running'],
  [/^(createdb|dropdb|mysqladmin)$/, 'leave it out: each database begins empty, and `servers` names further ones'],
  [/^(psql|pg_restore|mysql|mariadb|sqlite3|mongo(sh|import|restore)?|dbmate|goose|flyway|liquibase|atlas|supabase)$/, NAME_SQL_FILES],
  [/^(bun|bunx|deno)$/, 'run the same file with `node`, which takes TypeScript here'],
];

const notNode = (name: string, nextStep: string): CommandError =>
  new CommandError(`${name} is not a Node.js program, so it cannot be kept away from real servers and files`, nextStep);

/** The file of a program, as the `PATH` of a package's script leads to it. Throws a CommandError. */
export function findProgram(program: string, { cwd }: Shell): string {
  const other = OTHER_PROGRAMS.find(([pattern]) => pattern.test(basename(program)));
  if (other !== undefined) throw notNode(basename(program), other[1]);
  const candidates = program.includes('/') ? [resolve(cwd, program)] : ancestorsOf(cwd).map((at) => join(at, 'node_modules/.bin', program));
  const path = candidates.find(isFile);
  if (path !== undefined) return path;
  if (program.includes('/')) throw new CommandError(`there is no file ${candidates[0]}`, 'correct the path, or set `cwd`');
  throw new CommandError(
    `${program} is not in node_modules/.bin of ${cwd}, and only Node.js programs can be kept away from real servers and files`,
    'install its package in the project, or leave it out of the command',
  );
}

function headOf(path: string): string {
  const [file, head] = [openSync(path, 'r'), Buffer.alloc(4096)];
  try {
    return head.toString('utf8', 0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}

/** pnpm puts a shell script where npm puts a link. */
function targetOf(path: string): string {
  const target = /^#!\/bin\/sh\n[\s\S]*"\$basedir\/(\.\.\/[^"]+)" +"\$@"/.exec(headOf(path))?.[1];
  return realpathSync(target === undefined ? path : resolve(dirname(path), target));
}

/** Runs a file as its first line says. */
export function* runProgramFile(found: string, args: readonly string[], shell: Shell): Work {
  const path = targetOf(found);
  const interpreter = /^#! *(?:\S*\/env +(?:-S +)?|\S*\/)(.*)/.exec(headOf(path))?.[1]?.trim().split(/\s+/);
  if (interpreter === undefined && !/\.([cm]?[jt]s|sh)$/.test(path)) throw notNode(basename(found), NAME_SQL_FILES);
  return yield* shell.runWords([...(interpreter ?? [path.endsWith('.sh') ? 'sh' : 'node']), path, ...args], shell);
}

function entryOf(script: string, { cwd }: Shell): string {
  const path = resolve(cwd, script);
  const main = existsSync(join(path, 'package.json')) ? (JSON.parse(readFileSync(join(path, 'package.json'), 'utf8')).main ?? '.') : '.';
  const found = resolveInProject(resolve(path, main), join(cwd, '[command]'));
  if (found !== null) return targetOf(found);
  const isBuilt = /(^|\/)(dist|build|out|lib)\//.test(script);
  throw new CommandError(`there is no file ${path}`, isBuilt ? 'build the project first' : 'correct the path, or set `cwd`');
}

/** The programs whose own work is to start other processes, by the end of their file's path. */
const LAUNCHER_FILES: readonly (readonly [RegExp, string])[] = [
  [/\/node_modules\/typeorm\/cli-ts-node-(commonjs|esm)\.js$/, 'typeorm'],
  [/\/node_modules\/prisma\/build\/index\.js$/, 'prisma'],
  [/\/node_modules\/ts-node\/dist\/bin[\w-]*\.js$/, 'ts-node'],
  [/\/node_modules\/tsx\/dist\/cli\.m?js$/, 'tsx'],
];

function* runNode(words: readonly string[], shell: Shell): Work {
  if (words[0] === '--run') return yield* shell.runWords(['npm', 'run', ...words.slice(1)], shell);
  const { options, rest } = parseNodeOptions(words);
  const [script, ...args] = rest;
  if (script === undefined || options.some(({ name }) => /^(-e|-p|--eval|--print)$/.test(name)))
    throw new CommandError('it runs node without a file', 'put the code into a script, or make it a function in `setup`');
  const path = entryOf(script, shell);
  const launcher = LAUNCHER_FILES.find(([pattern]) => pattern.test(path))?.[1];
  const execArgv = words.slice(0, words.length - rest.length);
  if (launcher === 'typeorm') return yield* runNode([...execArgv, join(dirname(path), 'cli.js'), ...args], shell);
  if (launcher !== undefined) return yield* shell.runWords([launcher, ...args], shell);
  const command = { execArgv, args, cwd: realpathSync(shell.cwd) };
  const instance = { name: 'the setup', service: null, entry: pathToFileURL(path), command, port: null, env: undefined };
  const start = (life: Life): Promise<unknown> => {
    for (const [from, to] of shell.aliases) fileSystemOf(life).files.alias(from, to);
    adaptTypeScriptTools();
    return runStartCommand(life, instance);
  };
  const onSilence = (): void => shell.note(`${basename(path)} did not exit, and was ended after a minute of silence`);
  return yield { env: shell.env, endsBy: 'exit', start, onSilence };
}

/** The options of ts-node, tsx and the like that have their value as the next word. */
const RUNNER_VALUE =
  /^(-[POCID]|--(project|compiler-?options|compiler|ignore|ignore-?diagnostics|tsconfig|transpiler|dir|extensions|presets))$/i;
const NODE_OPTION = /^(-r|-e|-p|--(require|import|env-file|env-file-if-exists|conditions|eval|print))(=|$)/;

/** The simulator compiles TypeScript itself, so of a runner's options only those of node remain. */
function* runTypeScript(args: readonly string[], shell: Shell): Work {
  const [left, kept] = [[...args], [] as string[]];
  while (left[0]?.startsWith('-')) {
    const option = left.shift() as string;
    if (NODE_OPTION.test(option)) kept.push(option, ...(option.includes('=') ? [] : left.splice(0, 1)));
    else if (RUNNER_VALUE.test(option)) left.shift();
  }
  return yield* runNode([...kept, ...left], shell);
}

function runTsx(args: readonly string[], shell: Shell): Work {
  const config = tsconfigOptionIn(args);
  const env = config === undefined ? shell.env : { ...shell.env, TSX_TSCONFIG_PATH: config };
  return runTypeScript(['--import=tsx', ...args], { ...shell, env });
}

const TYPESCRIPT_RUNNERS = ['ts-node', 'ts-node-esm', 'ts-node-script', 'ts-node-transpile-only', 'esr', 'jiti', 'swc-node'];

export const nodeLaunchers: { readonly [name: string]: Launcher } = {
  node: runNode,
  tsx: runTsx,
  esno: runTsx,
  ...Object.fromEntries(TYPESCRIPT_RUNNERS.map((name) => [name, runTypeScript])),
};
