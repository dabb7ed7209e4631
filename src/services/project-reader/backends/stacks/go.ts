/** The usual layout of a Go module: a main package, and a folder of SQL migrations. */
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { attempt } from '../../../../base/node/attempt.ts';
import { statOf } from '../../../../base/node/optional-files.ts';
import { filesIn } from '../../files.ts';
import { findSqlFiles } from '../../migrations.ts';
import { clientsIn, hasMainDatabase } from '../clients.ts';
import { filesBelow, has, quoteWord, type Stack, stepsIn, textIn, withoutComments } from './stack.ts';

const MIGRATES = /\.AutoMigrate\(|\bgoose\.Up|\bmigrate\.New|\.Schema\.Create\(|CREATE TABLE/i;
const MIGRATE_FLAG = /\bflag\.Bool(Var)?\((&[\w.]+, *)?"migrate"/;
const MIGRATE_SUBCOMMAND = /\b(Use|Name):\s*"migrate"/;
const OUTPUT_FOLDERS = ['.', 'bin', '.bin', 'build', 'dist', 'tmp'];

function rankOf(path: string): number {
  if (/^(server|api|web|app|serve|http)|(server|api)$/.test(posix.basename(path))) return 0;
  return path === '.' ? 1 : /migrat|seed|tool|script|gen|worker|consumer|jobs|cli|contrib|example/.test(path) ? 3 : 2;
}

/** Finds this module's binaries that are newer than its sources. `go run` may lack their build tags, and starts more slowly. */
function findCurrentPrograms(folder: string): readonly { path: string; main: string }[] {
  const sources = filesBelow(folder, /(?<!_test)\.go$|\.sql$|^go\.(mod|sum)$/);
  const module = /^module\s+"?([^\s"]+)/m.exec(textIn(folder, 'go.mod'))?.[1];
  const changedAt = (path: string): number => statOf(posix.join(folder, path))?.mtimeMs ?? 0;
  const latestChange = sources.reduce((latest, path) => Math.max(latest, changedAt(path)), 0);
  const paths = OUTPUT_FOLDERS.flatMap((output) => filesIn(posix.join(folder, output)).map((name) => `${output}/${name}`));
  return paths.flatMap((path) => {
    if (posix.extname(path) !== '' || changedAt(path) < latestChange) return [];
    const bytes = attempt(() => readFileSync(posix.join(folder, path))) ?? Buffer.alloc(0);
    // The build information names the main package.
    const at = bytes.indexOf(`path\t${module}`);
    if (at < 0 || bytes.toString('latin1', 1, 4) !== 'ELF') return [];
    return { path, main: posix.join('.', bytes.toString('utf8', at + `path\t${module}`.length, bytes.indexOf('\n', at))) };
  });
}

export function readGo(folder: string): Stack | null {
  if (!has(folder, 'go.mod')) return null;
  const sources = filesBelow(folder, /(?<!_test)\.go$/).map((path) => ({ path, text: withoutComments(textIn(folder, path)) }));
  const mains = sources.filter(({ text }) => /^package main\b/m.test(text) && /^func main\(/m.test(text));
  const packages = [...new Set(mains.map(({ path }) => posix.dirname(path)))].toSorted((a, b) => rankOf(a) - rankOf(b));
  if (packages.length === 0) return null;
  const programs = findCurrentPrograms(folder);
  const run = (path: string): string => {
    const built = programs.find(({ main }) => main === path);
    return built === undefined ? `go run ${path === '.' ? '.' : quoteWord(`./${path}`)}` : quoteWord(built.path);
  };
  const all = sources.map(({ text }) => text).join('\n');
  const subcommand = /\b(?:Use|Name):\s*"(serve|server|web)"/.exec(all)?.[1];
  const required = textIn(folder, 'go.mod').replace(/^.*\/\/ indirect$/gm, '');
  const databases = clientsIn(
    required.includes('require') ? required : (all.match(/^\s*(import )?([\w.]+ )?"[\w./-]+"$/gm)?.join('\n') ?? ''),
  );
  const consumers = sources.filter(({ text }) => /\basynq\.NewServer/.test(text)).map(({ path }) => posix.dirname(path));
  const others = packages.slice(1);
  const worker = others.find((path) => consumers.includes(path)) ?? others.find((path) => /(worker|consumer)s?$|\bjobs$/.test(path));
  const workerCommand = consumers.length > 0 ? /(?:\bUse:|\bName:|\bcase|\] ==)\s*"(worker|consumer)"/.exec(all)?.[1] : undefined;
  const isInServer = consumers.some((path) => path === packages[0] || others.length === 0);
  const starts = packages.filter((path, i) => i === 0 || (rankOf(path) < 3 && path !== worker)).map(run);
  const migrateArgument = MIGRATE_SUBCOMMAND.test(all) ? 'migrate' : MIGRATE_FLAG.test(all) ? '-migrate' : undefined;
  const migrations = migrateArgument === undefined ? [] : stepsIn(folder, `${starts[0]} ${migrateArgument}`);
  return {
    name: 'Go',
    starts: [],
    lastResorts: [...(subcommand === undefined ? [] : [`${starts[0]} ${subcommand}`]), ...starts.slice(0, 2)],
    worker: worker === undefined ? workerCommand && `${starts[0]} ${workerCommand}` : run(worker),
    queue: required.includes('hibiken/asynq') && !isInServer ? 'asynq' : undefined,
    schemas: [...findSqlFiles(folder), ...migrations],
    migratesAtStart: sources.some(({ path, text }) => MIGRATES.test(text) && !/^(cmd|tools|scripts)\/(migrat|seed)/.test(path)),
    databases,
    embedded: /sqlite/.test(required) ? { name: 'SQLite', isCertain: !hasMainDatabase(databases) } : undefined,
    // With GOPROXY=off, a missing module fails at once. lib/pq requires TLS by default, which the temporary server does not offer.
    env: { GOPROXY: 'off', ...(required.includes('lib/pq') && { PGSSLMODE: 'disable' }) },
    install:
      programs[0] === undefined ? 'go mod download' : `go build -o ${quoteWord(programs[0].path)} ${quoteWord(`./${programs[0].main}`)}`,
    notes: programs.length > 0 ? ['The service runs from your build, so build it again after each change.'] : [],
    // A container runs the built program, whose arguments suit the package too.
    programOf: (name) => run(packages.find((path) => posix.basename(path) === name) ?? (packages[0] as string)),
  };
}
