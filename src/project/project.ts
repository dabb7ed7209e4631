/** What `init program` learns from the `package.json` files of a project: its services, databases and migrations. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { findServices, type Services } from './services.ts';
import { type FinalCommand, findFile, followScript, startOf } from './start-script.ts';
import { findWorkspace, type Package, readPackage, type Workspace, withLocalDependencies } from './workspaces.ts';

/** A tool that runs the project's migrations, and the file with its settings. */
export interface Migrator {
  readonly tool: 'typeorm' | 'knex';
  readonly config: string;
}

export interface Project extends Services {
  /** The first words of the command in which the start script ends. Null: there is no such script. */
  readonly startCommand: string | null;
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
  mysql: ['mysql', 'mysql2', 'mariadb', '@prisma/adapter-mariadb', '@mikro-orm/mysql', '@mikro-orm/mariadb'],
  mongodb: ['mongodb', 'mongoose', 'agenda', 'connect-mongo', '@mikro-orm/mongodb'],
};
const UNSUPPORTED = ['kafkajs', 'amqplib', 'nats', '@nats-io/transport-node', '@grpc/grpc-js', 'sqlite3', 'piscina'];

export const usesSql = (databases: readonly string[]): boolean => databases.includes('postgres') || databases.includes('mysql');

const SCHEMAS = ['schema.sql', 'db/schema.sql', 'migrations', 'db/migrations', 'prisma/migrations', 'drizzle', 'supabase/migrations'];
const MIGRATION_SCRIPT = /(^|:)(migrate(:(up|latest|run))?|migrations?:(up|run))$/;

function migratorOf({ words, home: { folder } }: Pick<FinalCommand, 'words' | 'home'>): Migrator | null {
  const tool = (['typeorm', 'knex'] as const).find((name) => words.some((word) => word.includes(name)));
  const named = words.map((word) => word.replace(/^--\w+=/, '')).filter((word) => /[./]/.test(word));
  const config = findFile(folder, tool === 'knex' ? [...named, 'knexfile.js', 'knexfile.ts', 'knexfile.cjs', 'knexfile.mjs'] : named);
  return tool === undefined || config === null ? null : { tool, config: posix.join(folder, config) };
}

const hasSql = (path: string): boolean =>
  existsSync(path) && (statSync(path).isFile() || readdirSync(path, { recursive: true }).some((name) => String(name).endsWith('.sql')));

const uses = ({ dependencies, devDependencies }: Package, name: string): boolean =>
  Object.hasOwn({ ...dependencies, ...devDependencies }, name);

function migrationsOf(workspace: Workspace, home: Package): Pick<Project, 'setup' | 'migrator'> {
  const scripts = Object.keys(home.scripts ?? {}).filter((name) => MIGRATION_SCRIPT.test(name));
  const commands = scripts.flatMap((name) => followScript(workspace, home, name) ?? []);
  const setup = SCHEMAS.map((path) => posix.join(home.folder, path)).find(hasSql) ?? commands.map(startOf).find(Boolean)?.entry;
  if (setup !== undefined) return { setup, migrator: null };
  const tools = commands.length === 0 && uses(home, 'knex') ? [{ words: ['knex'], home }] : commands;
  return { setup: null, migrator: tools.map(migratorOf).find(Boolean) ?? null };
}

/** `given`: the file that starts the service, if the user has named it. */
export function readProject(given?: string): Project {
  const [workspace, own] = [findWorkspace(), readPackage('.')];
  const services = findServices(workspace, given);
  const homes = [services.service?.folder, services.worker?.folder].flatMap((folder) => (folder === undefined ? [] : readPackage(folder)));
  const packages = [...homes, own].flatMap((home) => withLocalDependencies(workspace, home));
  const isUsed = (name: string): boolean => packages.some((one) => uses(one, name));
  const databases = Object.entries(CLIENTS).flatMap(([name, clients]) => (clients.some(isUsed) ? [name] : []));
  const migrations = usesSql(databases) ? [...packages, readPackage(workspace.root)].map((one) => migrationsOf(workspace, one)) : [];
  return {
    ...services,
    ...(migrations.find(({ setup, migrator }) => (setup ?? migrator) !== null) ?? { setup: null, migrator: null }),
    startCommand: followScript(workspace, own, 'start')?.words.slice(0, 2).join(' ') ?? null,
    databases,
    unsupported: UNSUPPORTED.filter((name) => packages.some(({ dependencies }) => Object.hasOwn(dependencies ?? {}, name))),
    runsVitest: uses(own, 'vitest'),
  };
}
