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

export interface Project {
  /** The file that starts the service. Null: there is none yet. */
  readonly service: string | null;
  readonly worker: string | null;
  /** The variables that the start script sets. */
  readonly env: Names;
  readonly databases: readonly string[];
  /** The schema or the migrations. */
  readonly setup: string | null;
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
  return candidates.find((path) => isCode(path) && existsSync(path)) ?? null;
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

const hasSql = (path: string): boolean =>
  existsSync(path) && (statSync(path).isFile() || readdirSync(path, { recursive: true }).some((name) => String(name).endsWith('.sql')));

export function readProject(): Project {
  const { main, scripts = {}, dependencies, devDependencies } = readManifest();
  const uses = (name: string): boolean => Object.hasOwn({ ...dependencies, ...devDependencies }, name);
  const fileOfScript = (pattern: RegExp): string | null =>
    findFile(Object.keys(scripts).flatMap((name) => (pattern.test(name) ? wordsOf(scripts, name) : [])));
  const start = wordsOf(scripts, 'start');
  const databases = Object.entries(CLIENTS).flatMap(([name, clients]) => (clients.some(uses) ? [name] : []));
  const variables = start.flatMap((word) => (/^[A-Z_][A-Z\d_]*=[\w.-]+$/.test(word) && !word.startsWith('PORT=') ? [word.split('=')] : []));
  return {
    service: findFile([...start, ...wordsOf(scripts, 'dev'), ...(typeof main === 'string' ? [main] : []), ...USUAL]),
    worker: fileOfScript(/(^|:)worker$/),
    env: Object.fromEntries(variables),
    databases,
    setup: databases.includes('postgres') ? (SCHEMAS.find(hasSql) ?? fileOfScript(/(^|:)migrate$/)) : null,
    unsupported: UNSUPPORTED.filter((name) => Object.hasOwn(dependencies ?? {}, name)),
    runsVitest: uses('vitest'),
  };
}
