/** The `servers` of a program: settings of its database servers, and the databases that they hold. */
import { type DatabaseName, databases } from './databases.ts';
import type { SqlFile } from '../../definition/sql-files/migrations.ts';

export interface ServerOptions {
  /** As in the server's configuration file: `{ max_connections: 20 }`, `{ 'min-replicas-to-write': 1 }`. */
  readonly settings?: { readonly [name: string]: string | number | boolean };
  /** The databases to create, except on Redis. The first takes the place of the usual one in URLs, in `setup` and in queries. */
  readonly databases?: readonly string[];
  /** Further addresses that lead to it: `['localhost:5433']`. Its usual port does so at any host, without this setting. */
  readonly addresses?: readonly string[];
  /** The users to create, with all privileges, on PostgreSQL and MySQL. Any user can log in; list those that statements name. */
  readonly users?: readonly string[];
}

export type ServersDefinition = { readonly [name in DatabaseName]?: ServerOptions };

/** The SQL that creates the users and the databases that `servers` names. */
export function creationsOf(database: DatabaseName, servers: ServersDefinition | undefined): readonly SqlFile[] {
  const { sql } = databases[database];
  const { users = [], databases: names = [] } = servers?.[database] ?? {};
  return [...users.flatMap((name) => sql?.createUser(name) ?? []), ...names.flatMap((name) => sql?.createDatabase(name) ?? [])];
}

const textOf = (value: string | number | boolean): string => (typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value));

/** What a run asks of its servers, besides the user's settings. */
export interface ServerMode {
  /** The run will call `openContents`. */
  readonly opensContents?: boolean;
  /** The server does less housekeeping while it is idle, unless the user's settings say otherwise. */
  readonly isQuiet?: boolean;
  readonly isLazy?: boolean;
}

/** The settings as arguments of the server. A later setting overrides an earlier setting of the same name. */
export function settingArguments(database: DatabaseName, servers: ServersDefinition | undefined, mode: ServerMode = {}): readonly string[] {
  const { settings, settingsForContents, quietSettings, lazySettings } = databases[database];
  const groups = [
    mode.isQuiet ? quietSettings : {},
    mode.isLazy ? lazySettings : {},
    servers?.[database]?.settings,
    mode.opensContents ? settingsForContents : {},
  ];
  return groups.flatMap((group) => Object.entries(group ?? {})).flatMap(([name, value]) => settings.args(name, textOf(value)));
}
