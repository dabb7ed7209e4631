/** What `init program` learns from the files of a backend in any language. Nothing is run. */
import { posix } from 'node:path';
import { entriesOf, isFile } from '../../../base/node/optional-files.ts';
import type { Variables } from '../../definition/index.ts';
import { type DatabaseName, hasRows, takesSql } from '../database-kinds.ts';
import type { Migrations, SetupStep } from '../migrations.ts';
import type { Project } from '../project.ts';
import { findOwnSqliteFiles } from '../real/sqlite-files.ts';
import { findSchemaFiles } from '../schema-files.ts';
import { type Compose, findCompose } from '../settings/compose/compose.ts';
import { findConnections } from '../settings/connections.ts';
import { type EnvChoice, findEnvChoices, NO_ENV_FILES, readEnvChoice } from '../settings/env-choices.ts';
import { findSourceVariables, type SourceVariables } from '../settings/source-variables.ts';
import { findBackendVariables } from './backend-variables.ts';
import { hasMainDatabase } from './clients.ts';
import { fixedPortIn, isInstalled } from './command-lines.ts';
import {
  type DeclaredCommand,
  findBuildCommand,
  findDeclaredCommands,
  findDeployedWorkers,
  findMentionedCommands,
} from './declared-commands.ts';
import { readGo } from './stacks/go.ts';
import { readLaravel } from './stacks/laravel.ts';
import { readNode } from './stacks/node.ts';
import { readOther } from './stacks/other.ts';
import { readPhp } from './stacks/php.ts';
import { readPython } from './stacks/python.ts';
import { readRails } from './stacks/rails.ts';
import { readRust } from './stacks/rust.ts';
import { readSpring } from './stacks/spring.ts';
import { capturesIn, type EmbeddedDatabase, filesBelow, has, type Stack, type StackReader, stepsIn, textIn } from './stacks/stack.ts';

/** The values of `--command` and `--migrate`. */
export interface GivenCommands {
  readonly command?: string | undefined;
  readonly migrate?: string | undefined;
}

export interface BackendStart extends Pick<DeclaredCommand, 'hasWorkers'> {
  readonly command: string;
  /** A file, `--command`, or `the usual layout`. */
  readonly source: string;
  /** It comes from the layout, and not from a file. */
  readonly isUsual?: boolean;
  /** Undefined: the service gets its port in `PORT`. */
  readonly port: number | undefined;
}

export interface Backend extends Migrations, Pick<Stack, 'name' | 'install' | 'missingBuild'> {
  /** The command that builds the project or its front end, if the project declares such a command. */
  readonly build: string | undefined;
  /** Where its commands run. */
  readonly folder: string;
  /** That folder, and the working directory. */
  readonly folders: readonly string[];
  /** Alternatives, the most likely first. There is at least one. */
  readonly starts: readonly BackendStart[];
  readonly workers: readonly string[];
  /** The note for a project that has a queue library, and no worker. */
  readonly missingWorker?: string | undefined;
  /** The step that is tried first. Null: there is none, or the service migrates as it starts. */
  readonly schema: SetupStep | null;
  readonly databases: readonly DatabaseName[];
  /** Its `databases` and `schema` are known to be right. The trial removes and replaces neither, and only adds a database that was refused. */
  readonly isFixed?: boolean;
  readonly embedded: EmbeddedDatabase | undefined;
  /** `isChosen`: the first trial gets no SQL server. `file` is a guess, which the trial corrects. `ownFiles` exist already. */
  readonly sqlite: { readonly isChosen: boolean; readonly file?: string | undefined; readonly ownFiles: readonly string[] };
  readonly isSchemaGiven: boolean;
  /** Alternatives, the best first. */
  readonly envChoices: readonly EnvChoice[];
  /** The variables that its framework needs. */
  readonly env: Variables;
  readonly urlSchemes: NonNullable<Stack['urlSchemes']>;
  readonly source: SourceVariables;
  readonly notes: readonly string[];
}

interface Place {
  readonly folder: string;
  readonly folders: readonly string[];
  readonly envChoices: readonly EnvChoice[];
  /** Those of the compose file and the env file. They only guide the reader, and are never written. */
  readonly variables: Variables;
  readonly compose: Compose | null;
}

const READERS: readonly StackReader[] = [readRails, readLaravel, readSpring, readGo, readRust, readPython];
const USUAL_SUBFOLDER = /^(back-?end|server|api|app|src|web|service)$/i;
const CHOOSES_SQLITE = /^(?!.*TEST).*(URL|URI|DSN|ENGINE|TYPE|DRIVER|DIALECT|CLIENT|ADAPTER)=.*sqlite/;
const SQLITE_PATH = /['"](?:sqlite:|file:)?[./]*([\w/-]+\.(?:db|sqlite3?))['"?]/;
const MOST_MENTIONED = 3;
const MOST_WORKERS = 2;
export const WORKER_ADVICE = "add its command to `services` in the definition, as in `worker: { command: '...', port: null }`";

function readPlace(folder: string): Place {
  const folders = [...new Set([folder, '.'])];
  const envChoices = findEnvChoices(folders);
  const ofFile = readEnvChoice(envChoices[0] ?? NO_ENV_FILES);
  const { compose } = findCompose(folders, ofFile);
  return {
    folder,
    folders,
    envChoices,
    variables: { ...compose?.variables, ...ofFile },
    compose,
  };
}

/** A backend is often in a subfolder, beside its front end. */
function candidateFolders(): readonly string[] {
  const below = entriesOf('.').flatMap((entry) => (entry.isDirectory() && !entry.name.startsWith('.') ? entry.name : []));
  const withManage = below.filter((name) => has(name, 'manage.py'));
  const usual = below.filter((name) => USUAL_SUBFOLDER.test(name) && !has(name, '__init__.py'));
  const isOwnProject = (name: string): boolean => ['pyproject.toml', 'requirements.txt'].some((file) => has(name, file));
  // The Python reader would find the application of such a subfolder from here too, and start it in the wrong folder.
  const first = has('.', 'manage.py') ? [] : [...withManage, ...usual.filter(isOwnProject)];
  const hasOtherStack = ['artisan', 'config/application.rb', 'go.mod', 'pom.xml', 'Cargo.toml'].some((file) => has('.', file));
  return [...new Set([...(hasOtherStack ? [] : first), '.', ...usual])];
}

function findStack(): { readonly place: Place; readonly stack: Stack } | null {
  for (const folder of candidateFolders()) {
    const place = readPlace(folder);
    for (const read of READERS) {
      const stack = read(folder, place.variables);
      if (stack !== null) return { place, stack };
    }
  }
  // A framework in a subfolder says more than an `index.php` does.
  const place = readPlace('.');
  const stack = readPhp('.', place.variables);
  return stack && { place, stack };
}

/** A declared server knows the project's own module and options. Any other declared command may need a build that only its image has. */
function startsOf(
  folder: string,
  stack: Stack,
  declared: readonly DeclaredCommand[],
  mentioned: readonly DeclaredCommand[],
): readonly BackendStart[] {
  const ofFiles = (lines: readonly DeclaredCommand[]): readonly BackendStart[] =>
    lines.flatMap(({ role, main, source, hasWorkers }) =>
      role === 'web' && main !== null
        ? { command: stack.adapt?.(main) ?? main, source, port: fixedPortIn(main), ...(hasWorkers && { hasWorkers }) }
        : [],
    );
  const usual = (commands: readonly string[] = []): readonly BackendStart[] =>
    commands.map((command) => ({ command, source: 'the usual layout', isUsual: stack.name !== null, port: undefined }));
  const known = ofFiles(declared.filter(({ isKnownServer }) => isKnownServer));
  const all = [
    ...known,
    ...usual(stack.starts),
    ...ofFiles(declared),
    ...usual(stack.lastResorts),
    ...ofFiles(mentioned).slice(0, MOST_MENTIONED),
  ];
  const distinct = all.filter(({ command }, i) => all.findIndex((other) => other.command === command) === i);
  const lacksJar = (command: string): boolean => capturesIn(command, /-jar ([\w./-]+)(?!\S)/g).some((jar) => !has(folder, jar));
  const runnable = distinct.filter(
    ({ command, isUsual }) => isUsual || command.startsWith('go ') || (isInstalled(folder, command) && !lacksJar(command)),
  );
  return runnable.length > 0 ? runnable : distinct;
}

/** Prefers the project's own worker commands to the default command of its queue library. */
function workersOf(folder: string, stack: Stack, declared: readonly DeclaredCommand[]): readonly string[] {
  const ofFiles = declared.flatMap(({ role, main, isKnownServer }) =>
    role === 'worker' && main !== null && !isKnownServer ? (stack.adapt?.(main) ?? main) : [],
  );
  const choices = [[stack.workerScript ?? []].flat(), ofFiles, findDeployedWorkers(folder, stack), [stack.worker ?? []].flat()];
  return [...new Set(choices.find((commands) => commands.length > 0))].slice(0, MOST_WORKERS);
}

const namesServer = (variables: Variables): boolean => findConnections(variables).some(({ kind }) => kind !== undefined && hasRows(kind));

/** A reader that is not certain of SQLite yields to an env file or a compose file that names a server. */
function embeddedOf({ variables }: Place, { embedded, env = {} }: Stack): EmbeddedDatabase | undefined {
  // Lightcone replaces DATABASE_URL.
  const [name] =
    Object.entries({ ...variables, ...env }).find(([name, value]) => name !== 'DATABASE_URL' && CHOOSES_SQLITE.test(`${name}=${value}`)) ??
    [];
  if (name !== undefined) return embedded ?? { name: 'SQLite', isCertain: false };
  return embedded?.isCertain === false && namesServer(variables) ? undefined : embedded;
}

function sqliteOf({ folder, folders, variables }: Place, { embedded, databases, defaultsToSqlite }: Stack): Backend['sqlite'] {
  const ownFiles = findOwnSqliteFiles(folders, variables);
  // If a project supports several SQL databases and configures no server, an existing SQLite file is its database.
  const supportsSeveralDatabases = databases.filter(takesSql).length > 1;
  const isDefault =
    (defaultsToSqlite || supportsSeveralDatabases || /^(sqlite|file:)/.test(variables.DATABASE_URL ?? '')) && !namesServer(variables);
  const isChosen =
    (embedded?.name === 'SQLite' && (embedded.isCertain || !hasMainDatabase(databases))) || (isDefault && ownFiles.length > 0);
  const sources = isChosen ? filesBelow(folder, /\.(py|rb|php|go|[cm]?[jt]s)$/).map((path) => textIn(folder, path)) : [];
  const named = SQLITE_PATH.exec([JSON.stringify(variables), ...sources].join())?.[1];
  return { isChosen, file: ownFiles[0] ?? (named && posix.join(folder, named)), ownFiles };
}

const stepsOfOption = (text: string): readonly SetupStep[] =>
  /\.sql(\.gz)?$/i.test(text) && isFile(text) ? [{ path: text }] : stepsIn('.', text);

function combine(place: Place, stack: Stack, given: GivenCommands, source: SourceVariables): Backend | null {
  const { folder, folders, envChoices, compose } = place;
  const containers = compose?.databases.map(({ kind }) => kind) ?? [];
  const declared = findDeclaredCommands(folder, compose, stack.programOf);
  const adapt = stack.adapt ?? ((command: string): string => command);
  const mentioned = findMentionedCommands(folder, adapt);
  // The user's own commands run where the user has typed them.
  const here = (command: string): string => (folder === '.' ? command : `cd ${posix.relative(folder, '.')} && ${command}`);
  const starts =
    given.command === undefined
      ? startsOf(folder, stack, declared, mentioned)
      : [{ command: here(given.command), source: '--command', port: fixedPortIn(given.command) }];
  if (starts.length === 0) return null;
  const stepsOf = (kind: 'migrations' | 'seeds', lines = declared): readonly SetupStep[] =>
    stepsIn(folder, ...new Set(lines.flatMap((line) => (line[kind].length === 0 ? [] : line[kind].map(adapt).join(' && ')))));
  const ranked = <T>(ofFiles: readonly T[], own: readonly T[] = []): readonly T[] =>
    stack.hasScripts ? [...own, ...ofFiles] : [...ofFiles, ...own];
  const schemas = given.migrate === undefined ? ranked(stepsOf('migrations'), stack.schemas) : stepsOfOption(given.migrate);
  const unlikely =
    given.migrate === undefined ? [...stepsOf('migrations', mentioned).slice(0, MOST_MENTIONED), ...findSchemaFiles(folder)] : [];
  const workers = workersOf(folder, stack, declared);
  const missing = `The project uses ${stack.queue}, but no worker was found, so its jobs do not run: ${WORKER_ADVICE}.`;
  const missingWorker = workers.length === 0 && stack.queue !== undefined ? missing : undefined;
  const isSilent = !hasMainDatabase(stack.databases) && stack.embedded === undefined;
  return {
    name: stack.name,
    install: stack.install,
    build: findBuildCommand(folder),
    missingBuild: given.command === undefined ? stack.missingBuild : undefined,
    folder,
    folders,
    starts,
    workers,
    missingWorker,
    schema: stack.migratesAtStart === true && given.migrate === undefined ? null : (schemas[0] ?? null),
    schemas: [...schemas, ...unlikely],
    seeds: ranked(stepsOf('seeds'), stack.seeds),
    databases: [...new Set([...stack.databases, ...containers.filter((kind) => isSilent || !hasRows(kind))])],
    embedded: embeddedOf(place, stack),
    sqlite: sqliteOf(place, stack),
    isSchemaGiven: given.migrate !== undefined,
    envChoices,
    env: stack.env ?? {},
    urlSchemes: stack.urlSchemes ?? {},
    source,
    notes: [...(given.command === undefined ? (stack.notes ?? []) : []), missingWorker ?? []].flat(),
  };
}

/** A backend that is not written for Node.js. Returns null if nothing says how it starts. Throws LC_FILE for a broken env file. */
export function readBackend(given: GivenCommands = {}): Backend | null {
  const found = findStack();
  const place = found?.place ?? readPlace('.');
  return combine(place, found?.stack ?? readOther('.', place.variables), given, findBackendVariables(place.folder));
}

/** A Node.js project as a backend on real processes. Returns null if nothing says how it starts. */
export function readNodeBackend(project: Project, given: GivenCommands = {}): Backend | null {
  const folder = project.service?.folder ?? '.';
  const [found, stack] = [readPlace(folder), readNode(folder, project)];
  const place = { ...found, folders: project.folders, envChoices: project.envChoices };
  // Without a package.json, only the sources name the clients.
  const { databases } = has(folder, 'package.json') ? stack : readOther(folder, place.variables);
  return combine(place, { ...stack, databases }, given, findSourceVariables(folder));
}
