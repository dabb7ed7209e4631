/** Finds the ways in which a project can create its tables and fill them. */

import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { leavesBelow, namesIn, readSavedText } from '../../base/node/optional-files.ts';
import { parseScript, wordsOfCommands } from '../../base/node/shell-syntax.ts';
import { filesIn, isReadableFile, MAX_FILE_BYTES, textOfFile, withParentFolders } from './files.ts';
import { findSchemaFiles, type SqlStep } from './schema-files.ts';
import { findFile, followScript } from './start-script.ts';
import { type Package, uses, type Workspace } from './workspaces.ts';

/** A step of `setup`. Paths begin at the working directory. */
export type SetupStep = SqlStep | { readonly command: string; readonly folder: string; readonly source?: string };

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
const SCHEMA_FILE = /(schema|structure|(^|\/)(init|tables|database|db))\.sql$/i;
/** Such a seed takes minutes, and its rows slow down every experiment. */
const FOR_TESTS = /(^|[^a-z])(tests?|e2e|load[:_-]?test\w*|seed[:_-]load|perf(ormance)?|bench\w*|stress|large|k6|serve)([^a-z]|$)/i;
const MIGRATES =
  /migrat|db[:_-]?(push|setup|init|sync|deploy)|(setup|init)[:_-]?db|schema[:_-](sync|update|create)|^(setup|init|bootstrap)$/i;
/** Scripts that write files, undo something, wait for input, or aim at another database. */
const DOES_SOMETHING_ELSE =
  /(^|[:_ -])(gen|generate|create|make|new|revert|undo|rollback|down|reset|drop|fresh|refresh|status|show|list|studio|check|diff|pending|test|e2e|ci|prod|production|staging|docker|remote|watch|unseed|clear|clean)($|[:_ -])/i;
const TOOL_DOES_SOMETHING_ELSE = /docker|migrate dev\b|migrate reset\b|[: ](generate|make|undo|revert|rollback)\b|migration:create/;

/** Code generators, whose scripts often have names such as `schema:update`. */
const GENERATOR =
  /codegen|openapi|swagger|graphql|\bgql|apollo|json-?schema|kanel|introspect|\bpull\b|pg_dump|mysqldump|(^|[ /:])(gen|generate)[\w-]*\.[cm]?[jt]s/i;
/** The name says nothing about a database, so the commands have to. */
const VAGUE_NAME = /^(setup|init|bootstrap|schema[:_-]\w+)$/;
const ABOUT_DATABASE = /migrat|\b(db|database|sql|psql|mysql2?|pg|knex|typeorm|sequelize|mikro-orm)\b|drizzle-kit push|create table/i;
const CHANGES_PROJECT = /\b(npm|pnpm|yarn) (i|install|ci)\b|\b(cp|mv|rm|docker|husky|git|writeFile(Sync)?|copyFile(Sync)?)\b/;

function hasStatements(path: string): boolean {
  const text = readSavedText(path, MAX_FILE_BYTES);
  return text === undefined ? isReadableFile(path) : /\w/.test(text.replace(/(--|#).*|\/\*[\s\S]*?\*\//g, ''));
}

const hasSql = (path: string): boolean =>
  [path, ...leavesBelow(path).map((name) => posix.join(path, name))].some((file) => /\.sql$/i.test(file) && hasStatements(file));

/** The usual places that have SQL. Without any, the schema files elsewhere in the folder, or else in its repository. */
function sqlStepsIn(folder: string, places: readonly string[]): readonly SetupStep[] {
  const usual = [...new Set(places)].filter(hasSql);
  const neighbours = withParentFolders([folder]).flatMap((parent) =>
    ['db', 'database', 'sql', 'schema'].map((name) => posix.join(parent, name)),
  );
  if (usual.length > 0) return usual.map((path) => ({ path }));
  const found = [folder, ...neighbours].flatMap(findSchemaFiles).filter(({ path }) => SCHEMA_FILE.test(path));
  return [...new Map(found.map((step) => [JSON.stringify(step), step])).values()];
}

/** The SQL files and folders of a project in any language. */
export const findSqlFiles = (folder: string): readonly SetupStep[] =>
  sqlStepsIn(
    folder,
    [...OTHER_SQL_PLACES, ...SQL_PLACES].map((path) => posix.join(folder, path)),
  );

/** Judges a script by its commands and by the files that they run. */
function setsUpDatabase(script: string, words: readonly string[], folder: string): boolean {
  const files = words.flatMap((word) => (word.endsWith('.sh') ? word : (findFile(folder, [word]) ?? [])));
  const text = [script, words.join(' '), ...files.map((file) => textOfFile(posix.join(folder, file)))].join('\n');
  return ABOUT_DATABASE.test(text) && !GENERATOR.test(words.join(' ')) && !CHANGES_PROJECT.test(text);
}

/** The scripts of a package whose names match, as commands. */
function scriptsNamed(workspace: Workspace, home: Package, wanted: RegExp): readonly SetupStep[] {
  const wordsOf = (name: string): readonly string[] => followScript(workspace, home, name)?.words ?? [];
  const isSuitable = (name: string): boolean => {
    const words = wordsOf(name);
    const isHook = home.scripts?.[name.replace(/^(pre|post)/, '')] !== undefined && /^(pre|post)/.test(name);
    return (
      wanted.test(name) &&
      /^[\w:.-]+$/.test(name) &&
      !isHook &&
      !(/seed/i.test(name) && FOR_TESTS.test([name, ...words].join(' '))) &&
      (!VAGUE_NAME.test(name) || setsUpDatabase(String(home.scripts?.[name]), words, home.folder)) &&
      !DOES_SOMETHING_ELSE.test(name) &&
      !TOOL_DOES_SOMETHING_ELSE.test(words.join(' '))
    );
  };
  const rank = (name: string): number => {
    if (VAGUE_NAME.test(name)) return 3;
    // In Knex and Kysely, `up` runs only the next migration.
    if (/(?<!@)\blatest\b/.test([name, ...wordsOf(name)].join(' '))) return 0;
    return /(run|up|deploy|migrate|seed|all)$/.test(name) ? 1 : 2;
  };
  return Object.keys(home.scripts ?? {})
    .filter(isSuitable)
    .toSorted((a, b) => rank(a) - rank(b))
    .map((name) => {
      const words = wordsOf(name).join(' ');
      const isSingleStep = /^knex [\w:./= -]+$/.test(words) && words.includes('migrate:up');
      return { command: isSingleStep ? words.replace('migrate:up', 'migrate:latest') : `npm run ${name}`, folder: home.folder };
    });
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
  const hasSeeds = ['.', 'prisma', 'db', 'database', 'src/db', 'src/database'].some((folder) =>
    namesIn(posix.join(home.folder, folder)).some((name) => /^seed/.test(name)),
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
      ...(usesSql ? sqlStepsIn(home.folder, places) : []),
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
