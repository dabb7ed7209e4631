/** Combines the env file, the compose file and the source of a project into the settings that its services start with. */
import { isSecretVariable, readEnvFile, type Variables } from '../../programs/index.ts';
import { type DatabaseKind, usualPortOf } from '../database-kinds.ts';
import { type Compose, findCompose } from './compose.ts';
import { type Connection, findConnections } from './connections.ts';
import type { EnvFile } from './env-files.ts';
import { isEssential, isOwnSecret, isPlaceholder, longerLifetime, madeUpValue } from './made-up-values.ts';
import { findReadmeVariables } from './readme.ts';
import type { SourceVariables } from './source-variables.ts';

export interface Server {
  readonly addresses?: readonly string[];
  readonly databases?: readonly string[];
  readonly users?: readonly string[];
}

export interface Settings {
  readonly envFile: EnvFile | null;
  /** The variables of `envFile`. Those of a developer's own file are never written anywhere. */
  readonly fileVariables: Variables;
  /** What the definition sets beside them. */
  readonly env: Variables;
  readonly databases: readonly DatabaseKind[];
  /** The name of the main database, if the settings have one. */
  readonly databaseName: string | undefined;
  readonly servers: { readonly [kind in DatabaseKind]?: Server };
  readonly compose: Compose | null;
  /** The compose files that are not valid YAML. */
  readonly unreadable: readonly string[];
}

export interface SettingsSource {
  readonly folders: readonly string[];
  /** The databases for which the project has a client. */
  readonly databases: readonly DatabaseKind[];
  readonly envFile: EnvFile | null;
  readonly source: SourceVariables;
}

/** Lightcone sets these for each instance. */
const SET_BY_LIGHTCONE = /^(PORT|HOSTNAME|DATA_DIR|NODE_OPTIONS)$/;
/** It sets these too, but a service that rejects their form needs others. */
const DATABASE_URLS = /^(DATABASE|REDIS|MYSQL|MONGODB)_URL$/;
/** Their values look like secrets, and only name a part of the project. */
const NAMES_CODE = /^(DJANGO_SETTINGS_MODULE|FLASK_APP|PYTHONPATH|SPRING_PROFILES_ACTIVE|(DB|SQL|DATABASE)_ENGINE)$/;
const RATE_LIMIT = /(RATE_?LIMIT|THROTTLE)\w*(MAX|LIMIT|POINTS|REQUESTS|ATTEMPTS)$|^RATE_?LIMIT$/;

export const mainDatabaseOf = (databases: readonly DatabaseKind[]): DatabaseKind | undefined => databases.find((kind) => kind !== 'redis');
export const isSetByLightcone = (name: string): boolean => SET_BY_LIGHTCONE.test(name);

/** A project often has clients for several databases, of which its settings choose one. */
function chooseDatabases(clients: readonly DatabaseKind[], ...named: readonly (readonly (DatabaseKind | undefined)[])[]) {
  const chosen = named.map((kinds) => clients.filter((kind) => kind !== 'redis' && kinds.includes(kind))).find(({ length }) => length > 0);
  return clients.filter((kind) => kind === 'redis' || (chosen?.includes(kind) ?? true));
}

/** A compose file or a README may hold real secrets too, so they are replaced. */
function withoutSecrets(variables: Variables, main: DatabaseKind | undefined): Variables {
  const safe = ([name, value]: readonly [string, string]): readonly [string, string] => {
    const hasLogin = /:\/\/.*@/.test(value);
    const url = value.replace(/(:\/\/[^:@]*):.*@/, '$1:password@').replace(/\?.*/, '');
    if (hasLogin && findConnections({ [name]: value }).length > 0) return [name, url];
    return [name, isSecretVariable(name, value) && !NAMES_CODE.test(name) ? madeUpValue(name, main) : value];
  };
  return Object.fromEntries(Object.entries(variables).map(safe));
}

function serverOf(kind: DatabaseKind, connections: readonly Connection[], compose: Compose | null): Server {
  const containers = compose?.databases.filter((database) => database.kind === kind) ?? [];
  const published = containers.flatMap(({ publishedPorts }) => publishedPorts.map((port) => ({ host: 'localhost', port })));
  const addresses = [...connections, ...published]
    .filter(({ port }) => port !== undefined && port !== usualPortOf(kind))
    .map(({ host, port }) => `${host}:${port}`);
  const inVariables = connections.flatMap(({ name }) => name ?? []);
  const names = [...new Set(inVariables.length > 0 ? inVariables : containers.flatMap(({ name }) => name ?? []))];
  // One name needs no setting, except in MySQL, where statements often contain it.
  const needsNames = kind === 'mysql' ? names.length > 0 : kind === 'postgres' && names.length > 1;
  return { ...(addresses.length > 0 && { addresses: [...new Set(addresses)] }), ...(needsNames && { databases: names }) };
}

/** Throws LC_FILE if the env file cannot be read. */
export function readSettings({ folders, databases: clients, envFile, source }: SettingsSource): Settings {
  const fileVariables = envFile === null ? {} : readEnvFile(envFile.path);
  const { compose, unreadable } = findCompose(folders, fileVariables);
  const kindsIn = (variables: Variables): readonly (DatabaseKind | undefined)[] => findConnections(variables).map(({ kind }) => kind);
  const containers = compose?.databases.map(({ kind }) => kind) ?? [];
  const ofReadme = envFile === null ? findReadmeVariables(folders) : {};
  const databases = chooseDatabases(clients, kindsIn(fileVariables), kindsIn({ ...ofReadme, ...compose?.variables }), containers);
  const main = mainDatabaseOf(databases);
  // With a developer's own file, the compose file could repeat its secrets under other names.
  const isOwn = envFile?.isExample === false;
  const ofCompose = withoutSecrets({ ...ofReadme, ...(isOwn ? findCompose(folders, {}).compose : compose)?.variables }, main);
  const named = findConnections({ ...ofCompose, ...fileVariables }).filter(({ kind }) => (kind ?? main) === main);
  const databaseName = named.map(({ name = '' }) => name).find((name) => /^[\w-]+$/.test(name) && !isPlaceholder('', name));
  const env: { [name: string]: string } = {};
  for (const [name, value] of Object.entries(ofCompose))
    if (value !== '' && !fileVariables[name] && (envFile === null || (!isOwn && isEssential(name, main)))) env[name] = value;
  const names = isOwn
    ? []
    : new Set([
        ...Object.keys(fileVariables),
        ...Object.keys(ofCompose).filter((name) => envFile === null || name in env),
        ...(envFile === null ? source.withoutDefault : []),
      ]);
  for (const name of names) {
    const value = env[name] ?? fileVariables[name] ?? '';
    if (isPlaceholder(name, value) && isEssential(name, main)) env[name] = madeUpValue(name, main, databaseName);
  }
  // An example often lacks a key that the source reads.
  for (const name of source.withoutDefault)
    if (isOwnSecret(name) && !(env[name] ?? fileVariables[name])) env[name] = madeUpValue(name, main);
  for (const [name, value] of Object.entries(fileVariables)) {
    const lifetime = longerLifetime(name, value);
    if (lifetime !== undefined) env[name] = lifetime;
  }
  // All clients of a test come from one address, and the verdict should not describe the rate limiter.
  for (const [name, value] of Object.entries(fileVariables)) if (RATE_LIMIT.test(name) && /^\d{1,4}$/.test(value)) env[name] = '10000';
  const connections = findConnections({ ...fileVariables, ...env });
  const servers = databases
    .map((kind) => {
      const own = connections.filter((connection) => (connection.kind ?? main) === kind);
      return [kind, serverOf(kind, own, compose)] as const;
    })
    .filter(([, server]) => Object.keys(server).length > 0);
  return {
    envFile,
    fileVariables,
    env: Object.fromEntries(Object.entries(env).filter(([name]) => !isSetByLightcone(name) && !DATABASE_URLS.test(name))),
    databases,
    databaseName,
    servers: Object.fromEntries(servers),
    compose,
    unreadable,
  };
}
