/** Finds the ways in which a project can create its tables and fill them. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { parseScript, wordsOfCommands } from '../shell-words/index.ts';
import { filesIn, textOfFile } from './files.ts';
import { followScript } from './start-script.ts';
import { type Package, uses, type Workspace } from './workspaces.ts';

/** A step of `setup`. Paths begin at the working directory. */
export type SetupStep = { readonly path: string } | { readonly command: string; readonly folder: string; readonly source?: string };

export interface Migrations {
  /** Alternatives, the most likely first. */
  readonly schemas: readonly SetupStep[];
  readonly seeds: readonly SetupStep[];
}

const SQL_PLACES = ['schema.sql', 'db/schema.sql', 'migrations', 'db/migrations', 'database/migrations', 'src/db/migrations'].concat([
  'prisma/migrations',
  'drizzle',
  'supabase/migrations',
  'database/schema.sql',
  'src/db/schema.sql',
  'init.sql',
  'db/init.sql',
  'sql',
]);
const OTHER_SQL_PLACES = ['db/migration', 'sql/migrations', 'sql/schema', 'internal/db/migrations', 'internal/database/migrations'];
const MIGRATES = /migrat|db[:_-]?(push|setup|init|sync|deploy)|(setup|init)[:_-]?db|schema[:_-](sync|update|create)/i;
/** Scripts that write files, undo something, wait for input, or aim at another database. */
const DOES_SOMETHING_ELSE =
  /(^|[:_ -])(gen|generate|create|make|new|revert|undo|rollback|down|reset|drop|fresh|refresh|status|show|list|studio|check|diff|pending|test|e2e|ci|prod|production|staging|docker|remote|watch|unseed|clear|clean)($|[:_ -])/i;
const TOOL_DOES_SOMETHING_ELSE = /docker|migrate dev\b|migrate reset\b|[: ](generate|make|undo|revert|rollback)\b|migration:create/;

const hasSql = (path: string): boolean =>
  existsSync(path) && (statSync(path).isFile() || readdirSync(path, { recursive: true }).some((name) => /\.sql$/i.test(String(name))));

/** The SQL files and folders in the usual places of a project in any language. */
export function findSqlFiles(folder: string): readonly SetupStep[] {
  const places = [...OTHER_SQL_PLACES, ...SQL_PLACES].map((path) => posix.join(folder, path));
  return places.filter(hasSql).map((path) => ({ path }));
}

/** The scripts of a package whose names match, as commands. */
function scriptsNamed(workspace: Workspace, home: Package, wanted: RegExp): readonly SetupStep[] {
  const isSuitable = (name: string): boolean => {
    const words = followScript(workspace, home, name)?.words ?? [];
    const isHook = home.scripts?.[name.replace(/^(pre|post)/, '')] !== undefined && /^(pre|post)/.test(name);
    return (
      wanted.test(name) &&
      /^[\w:.-]+$/.test(name) &&
      !isHook &&
      !DOES_SOMETHING_ELSE.test(name) &&
      !TOOL_DOES_SOMETHING_ELSE.test(words.join(' '))
    );
  };
  const rank = (name: string): number => (/(run|up|latest|deploy|migrate|seed|all)$/.test(name) ? 0 : 1);
  return Object.keys(home.scripts ?? {})
    .filter(isSuitable)
    .toSorted((a, b) => rank(a) - rank(b))
    .map((name) => ({ command: `npm run ${name}`, folder: home.folder }));
}

/** The folder into which drizzle-kit writes migrations. Undefined: the package has no Drizzle configuration. */
function drizzleFolderOf({ folder }: Package): string | undefined {
  const config = filesIn(folder).find((name) => name.startsWith('drizzle.config.'));
  if (config === undefined) return undefined;
  return posix.join(folder, /\bout["']?\s*:\s*["'`]([^"'`]+)/.exec(textOfFile(posix.join(folder, config)))?.[1] ?? 'drizzle');
}

/** The usual commands of the package's tools, for a project without a script. */
function toolCommandsOf(home: Package): { readonly [kind in keyof Migrations]: readonly string[] } {
  const has = (path: string): boolean => existsSync(posix.join(home.folder, path));
  const drizzle = drizzleFolderOf(home);
  const tools: readonly (readonly [isUsed: boolean, migrate: string, seed?: string])[] = [
    [uses(home, 'prisma') && has('prisma/migrations'), 'prisma migrate deploy'],
    [uses(home, 'prisma'), 'prisma db push', 'prisma db seed'],
    [drizzle !== undefined && hasSql(drizzle), 'drizzle-kit migrate'],
    [drizzle !== undefined, 'drizzle-kit push --force'],
    [uses(home, 'sequelize-cli'), 'sequelize-cli db:migrate', 'sequelize-cli db:seed:all'],
    [uses(home, 'knex') && filesIn(home.folder).some((name) => name.startsWith('knexfile.')), 'knex migrate:latest', 'knex seed:run'],
    [uses(home, '@adonisjs/lucid'), 'node ace migration:run --force', 'node ace db:seed'],
    [uses(home, '@mikro-orm/migrations') && uses(home, '@mikro-orm/cli'), 'mikro-orm migration:up'],
    [uses(home, 'node-pg-migrate'), 'node-pg-migrate up'],
    [uses(home, 'migrate-mongo'), 'migrate-mongo up'],
  ];
  const used = tools.filter(([isUsed]) => isUsed);
  const hasSeeds = ['.', 'prisma', 'db', 'database', 'src/db', 'src/database'].some(
    (folder) => has(folder) && readdirSync(posix.join(home.folder, folder)).some((name) => /^seed/.test(name)),
  );
  return { schemas: used.map(([, migrate]) => migrate), seeds: hasSeeds ? used.flatMap(([, , seed]) => seed ?? []) : [] };
}

/** A start script may migrate before it starts the service. */
function commandsBeforeStart({ scripts = {}, folder }: Package): readonly SetupStep[] {
  const commandsOf = (name: string): readonly string[] =>
    wordsOfCommands(parseScript(String(scripts[name] ?? ''))).map((words) => words.join(' '));
  return [...commandsOf('prestart'), ...commandsOf('start').slice(0, -1)]
    .filter((command) => /^[\w:./= -]+$/.test(command) && MIGRATES.test(command) && !TOOL_DOES_SOMETHING_ELSE.test(command))
    .map((command) => ({ command, folder }));
}

function migrationsOf(workspace: Workspace, home: Package, usesSql: boolean): Migrations {
  const tools = toolCommandsOf(home);
  const asSteps = (commands: readonly string[]): readonly SetupStep[] => commands.map((command) => ({ command, folder: home.folder }));
  const drizzle = drizzleFolderOf(home);
  const places = [...(drizzle === undefined ? [] : [drizzle]), ...SQL_PLACES.map((path) => posix.join(home.folder, path))];
  const commands = [...scriptsNamed(workspace, home, MIGRATES), ...commandsBeforeStart(home), ...asSteps(tools.schemas)];
  return {
    schemas: [
      ...commands.map((step) => (drizzle !== undefined && hasSql(drizzle) ? { ...step, source: drizzle } : step)),
      ...(usesSql ? [...new Set(places)].filter(hasSql).map((path) => ({ path })) : []),
    ],
    seeds: [...scriptsNamed(workspace, home, /seed/i), ...asSteps(tools.seeds)],
  };
}

/** `packages`: that of the service first. */
export function findMigrations(workspace: Workspace, packages: readonly Package[], usesSql: boolean): Migrations {
  const homes = [...new Map(packages.map((home) => [home.folder, home])).values()];
  const found = homes.map((home) => migrationsOf(workspace, home, usesSql));
  return { schemas: found.flatMap(({ schemas }) => schemas), seeds: found.flatMap(({ seeds }) => seeds) };
}
