/** What `init program` learns from a project's `package.json`: its services, databases and migrations. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { isCode } from '../shell/user-module.ts';

type Names = { readonly [name: string]: string };

interface Manifest {
  readonly main?: string;
  readonly scripts?: Names;
  readonly dependencies?: Names;
  readonly devDependencies?: Names;
}

/** A tool that runs the project's migrations, and the file with its settings. */
export interface Migrator {
  readonly tool: 'typeorm' | 'knex';
  readonly config: string;
}

export interface Project {
  /** The file that starts the service. Null: there is none yet. */
  readonly service: string | null;
  readonly worker: string | null;
  /** The variables that the start script sets. */
  readonly env: Names;
  readonly databases: readonly string[];
  /** The schema or the migrations. */
  readonly setup: string | null;
  /** Null if there is a `setup`. */
  readonly migrator: Migrator | null;
  /** The dependencies that need something which is not simulated. */
  readonly unsupported: readonly string[];
  readonly runsVitest: boolean;
}

const CLIENTS = {
  postgres: ['pg', 'postgres', 'pg-promise', 'slonik', 'pg-boss', 'graphile-worker', '@prisma/adapter-pg', '@mikro-orm/postgresql'],
  redis: ['redis', 'ioredis', '@redis/client', 'bullmq', 'bull', 'bee-queue', 'redlock'],
};
const UNSUPPORTED = ['mysql', 'mysql2', 'mongodb', 'mongoose', 'kafkajs', 'amqplib', '@grpc/grpc-js', 'sqlite3', 'piscina'];
const SCHEMAS = ['schema.sql', 'db/schema.sql', 'migrations', 'db/migrations', 'prisma/migrations', 'drizzle', 'supabase/migrations'];
const MIGRATION_SCRIPT = /(^|:)(migrate(:(up|latest|run))?|migrations?:(up|run))$/;
const USUAL = ['src/server', 'src/index', 'src/main', 'src/app', 'server', 'index', 'main', 'app'].flatMap((name) =>
  ['ts', 'js', 'mts', 'mjs', 'cjs'].map((ending) => `${name}.${ending}`),
);

function readManifest(): Manifest {
  try {
    return (JSON.parse(readFileSync('package.json', 'utf8')) as Manifest | null) ?? {};
  } catch {
    return {};
  }
}

/** The source of a built file comes first: it needs no build, and is never out of date. */
function findFile(paths: readonly string[]): string | null {
  const candidates = paths.flatMap((path) => {
    const source = path.replace(/^(\.\/)?(dist|build)\/(src\/)?(.*?)(\.[cm]?js)?$/, 'src/$4.ts');
    return [source, path, ...(path.includes('/') ? [`${path}.js`] : [])];
  });
  return candidates.find((path) => isCode(path) && !path.includes('node_modules/') && existsSync(path)) ?? null;
}

/** The words of the script's last command, without the modules that it preloads. `npm run NAME` is followed. */
function wordsOf(scripts: Names, name: string, depth = 0): readonly string[] {
  const command =
    String(scripts[name] ?? '')
      .split('&&')
      .at(-1) ?? '';
  const words = command
    .replace(/\s(-r|--require|--import|--loader)[ =]\S+/g, '')
    .trim()
    .split(/\s+/);
  const runner = words.findIndex((word) => /^(npm|pnpm|yarn)$/.test(word));
  return runner < 0 || depth > 3 ? words : [...words.slice(0, runner), ...wordsOf(scripts, words.at(-1) ?? '', depth + 1)];
}

const RUNNER = /^(node|nodemon|tsx|ts-node(-dev|-esm)?|bun)$/;

/** The file that a command runs as a program. A file that is given to another tool is only its configuration. */
function programOf(words: readonly string[]): string | null {
  const runner = words.findIndex((word) => RUNNER.test(word));
  const program = runner < 0 ? undefined : words.slice(runner + 1).find((word) => isCode(word) || findFile([word]) !== null);
  return program === undefined ? null : findFile([program]);
}

function migratorOf(words: readonly string[]): Migrator | null {
  const tool = (['typeorm', 'knex'] as const).find((name) => words.some((word) => word.includes(name)));
  const named = words.map((word) => word.replace(/^--\w+=/, ''));
  const config = findFile(tool === 'knex' ? [...named, 'knexfile.js', 'knexfile.ts', 'knexfile.cjs', 'knexfile.mjs'] : named);
  return tool === undefined || config === null ? null : { tool, config };
}

const hasSql = (path: string): boolean =>
  existsSync(path) && (statSync(path).isFile() || readdirSync(path, { recursive: true }).some((name) => String(name).endsWith('.sql')));

export function readProject(): Project {
  const { main, scripts = {}, dependencies, devDependencies } = readManifest();
  const uses = (name: string): boolean => Object.hasOwn({ ...dependencies, ...devDependencies }, name);
  const fromScript = <T>(pattern: RegExp, read: (words: readonly string[]) => T | null): T | null =>
    Object.keys(scripts)
      .map((name) => (pattern.test(name) ? read(wordsOf(scripts, name)) : null))
      .find((found) => found !== null) ?? null;
  const start = wordsOf(scripts, 'start');
  const databases = Object.entries(CLIENTS).flatMap(([name, clients]) => (clients.some(uses) ? [name] : []));
  const variables = start.flatMap((word) => (/^[A-Z_][A-Z\d_]*=[\w.-]+$/.test(word) && !word.startsWith('PORT=') ? [word.split('=')] : []));
  const entries = [...start, ...wordsOf(scripts, 'dev'), ...(typeof main === 'string' ? [main] : []), ...USUAL];
  const hasPostgres = databases.includes('postgres');
  const setup = hasPostgres ? (SCHEMAS.find(hasSql) ?? fromScript(MIGRATION_SCRIPT, programOf)) : null;
  const knexWithoutScript = uses('knex') && !Object.keys(scripts).some((name) => MIGRATION_SCRIPT.test(name)) ? migratorOf(['knex']) : null;
  return {
    service: findFile(entries.filter((path) => !path.includes('.config.'))),
    worker: fromScript(/(^|:)worker$/, programOf),
    env: Object.fromEntries(variables),
    databases,
    setup,
    migrator: hasPostgres && setup === null ? (fromScript(MIGRATION_SCRIPT, migratorOf) ?? knexWithoutScript) : null,
    unsupported: UNSUPPORTED.filter((name) => Object.hasOwn(dependencies ?? {}, name)),
    runsVitest: uses('vitest'),
  };
}
