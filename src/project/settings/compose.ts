/** What a Docker Compose file says about the service and its databases. */
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { parse } from 'yaml';
import { expandVariables, type Variables } from '../../programs/index.ts';
import { type DatabaseKind, kindNamedIn } from '../database-kinds.ts';
import { filesIn, textOfFile } from '../files.ts';

export interface ComposeDatabase {
  readonly kind: DatabaseKind;
  /** The name of its service, which is its host name. */
  readonly host: string;
  /** The ports of `localhost` at which it is published. */
  readonly publishedPorts: readonly number[];
  readonly name: string | undefined;
  /** What is mounted into `docker-entrypoint-initdb.d`, from the working directory. */
  readonly initScripts: readonly string[];
}

/** A command line, or its words. Variables stay as they are written. */
export type ComposeCommand = string | readonly string[];

/** A service whose image is built from the project. Paths begin at the working directory. */
export interface BuiltService {
  readonly name: string;
  readonly context: string;
  readonly dockerfile: string;
  readonly command: ComposeCommand | undefined;
  readonly entrypoint: ComposeCommand | undefined;
}

export interface Compose {
  readonly path: string;
  /** The `environment` of the service that is built from the project. */
  readonly variables: Variables;
  readonly databases: readonly ComposeDatabase[];
  readonly built: readonly BuiltService[];
}

type Fields = { readonly [field: string]: unknown };

const COMPOSE_FILE = /^(docker-)?compose([.-][\w.-]+)?\.ya?ml$/;
/** Images that have the name of a database without being one. */
const TOOL_IMAGE = /express|admin|exporter|insight|commander|postgrest|backup|gui\b|-ui\b/;

const fieldsOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {});
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** `environment` is a list or a map. */
function environmentOf({ environment }: Fields): Fields {
  if (!Array.isArray(environment)) return fieldsOf(environment);
  return Object.fromEntries(environment.map((line) => String(line).split(/=(.*)/s, 2)));
}

function variablesOf(service: Fields, expand: (value: unknown) => string): Variables {
  const entries = Object.entries(environmentOf(service));
  return Object.fromEntries(entries.flatMap(([name, value]) => (value === undefined || value === null ? [] : [[name, expand(value)]])));
}

function databaseOf(host: string, service: Fields, folder: string, expand: (value: unknown) => string): readonly ComposeDatabase[] {
  const image = expand(service.image ?? '').replace(/:[^/]*$/, '');
  const kind = TOOL_IMAGE.test(image) ? undefined : kindNamedIn(image);
  if (kind === undefined) return [];
  const { POSTGRES_DB, MYSQL_DATABASE, MARIADB_DATABASE, MONGO_INITDB_DATABASE } = variablesOf(service, expand);
  const published = listOf(service.ports).map((port) => expand(fieldsOf(port).published ?? expand(port).split(':').at(-2) ?? ''));
  const mounts = listOf(service.volumes).map((volume) =>
    typeof volume === 'string' ? expand(volume).split(':') : [fieldsOf(volume).source, fieldsOf(volume).target].map(expand),
  );
  // A later mount replaces one with the same target, and the image runs the scripts in the order of their targets.
  const sources = new Map(mounts.map(([source = '', target = '']) => [target, source]));
  const initScripts = [...sources.keys()]
    .filter((target) => target.startsWith('/docker-entrypoint-initdb.d'))
    .sort()
    .map((target) => posix.join(folder, sources.get(target) as string));
  return [
    {
      kind,
      host,
      publishedPorts: published.map(Number).filter((port) => port > 0),
      name: POSTGRES_DB || MYSQL_DATABASE || MARIADB_DATABASE || MONGO_INITDB_DATABASE || undefined,
      initScripts: initScripts.filter((path) => existsSync(path)),
    },
  ];
}

/** The service that is built from `serviceFolder`, or else the only one that is built. */
function applicationIn(services: readonly Fields[], folder: string, serviceFolder: string): Fields {
  const built = services.filter(({ build }) => build !== undefined);
  const contextOf = ({ build }: Fields): string => posix.join(folder, String(fieldsOf(build).context ?? build), '.');
  const isHome = (service: Fields): boolean => posix.relative(contextOf(service), serviceFolder) === '';
  return built.find(isHome) ?? (built.length === 1 ? built[0] : undefined) ?? {};
}

function commandOf(value: unknown): ComposeCommand | undefined {
  const unescaped = (text: unknown): string => String(text).replaceAll('$$', '$');
  return Array.isArray(value) ? value.map(unescaped) : typeof value === 'string' ? unescaped(value) : undefined;
}

function builtServiceOf(name: string, { build, command, entrypoint }: Fields, folder: string): readonly BuiltService[] {
  if (build === undefined) return [];
  const context = posix.join(folder, String(typeof build === 'string' ? build : (fieldsOf(build).context ?? '.')), '.');
  const dockerfile = posix.join(context, String(fieldsOf(build).dockerfile ?? 'Dockerfile'));
  return [{ name, context, dockerfile, command: commandOf(command), entrypoint: commandOf(entrypoint) }];
}

/** By name. Null: the file is not valid YAML. */
function servicesIn(path: string): Fields | null {
  try {
    return fieldsOf(fieldsOf(parse(textOfFile(path), { merge: true, logLevel: 'error' })).services);
  } catch {
    return null;
  }
}

const mergeService = (base: Fields, override: Fields): Fields => ({
  ...base,
  ...override,
  environment: { ...environmentOf(base), ...environmentOf(override) },
  ports: [...listOf(base.ports), ...listOf(override.ports)],
  volumes: [...listOf(base.volumes), ...listOf(override.volumes)],
});

/** The services of the file that `docker compose` adds to this one by itself. */
function overridesOf(path: string): Fields {
  const stem = /^(.*compose)\.ya?ml$/.exec(path)?.[1];
  const override = stem && [`${stem}.override.yml`, `${stem}.override.yaml`].find((other) => existsSync(other));
  return (override ? servicesIn(override) : null) ?? {};
}

function readCompose(path: string, serviceFolder: string, variables: Variables): Compose | null {
  const own = servicesIn(path);
  if (own === null) return null;
  const overrides = overridesOf(path);
  const expand = (value: unknown): string => expandVariables(String(value), (name) => variables[name], 'compose');
  const folder = posix.dirname(path);
  const services = Object.keys({ ...own, ...overrides }).map(
    (name) => [name, mergeService(fieldsOf(own[name]), fieldsOf(overrides[name]))] as const,
  );
  const application = applicationIn(
    services.map(([, fields]) => fields),
    folder,
    serviceFolder,
  );
  return {
    path,
    variables: variablesOf(application, expand),
    databases: services.flatMap(([name, fields]) => databaseOf(name, fields, folder, expand)),
    built: services.flatMap(([name, fields]) => builtServiceOf(name, fields, folder)),
  };
}

export interface FoundCompose {
  readonly compose: Compose | null;
  /** The files that are not valid YAML. */
  readonly unreadable: readonly string[];
}

/** The main compose file that has a database, or else the main one. `folders` begins with that of the service. */
export function findCompose(folders: readonly string[], variables: Variables): FoundCompose {
  const rank = (path: string): number => (/prod|test|\bci\b/.test(posix.basename(path)) ? 2 : Number(!/compose\.ya?ml$/.test(path)));
  const paths = [...new Set(folders.flatMap((folder) => [folder, posix.join(folder, 'docker')]))]
    .flatMap((folder) => filesIn(folder).flatMap((name) => (COMPOSE_FILE.test(name) ? posix.join(folder, name) : [])))
    .toSorted((a, b) => rank(a) - rank(b));
  const read = paths.map((path) => readCompose(path, folders[0] ?? '.', variables));
  const files = read.filter((file) => file !== null);
  return {
    compose: files.find(({ databases }) => databases.length > 0) ?? files[0] ?? null,
    unreadable: paths.filter((_, i) => read[i] === null),
  };
}
