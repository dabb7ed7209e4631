/** The `servers` of a program: settings of its database servers, and the databases that they hold. */
import { type DatabaseName, databases } from './databases.ts';
import type { SqlFile } from './migrations.ts';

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

/** The user's settings as arguments of the server. `opensContents`: the run will call `openContents`. */
export function settingArguments(database: DatabaseName, servers: ServersDefinition | undefined, opensContents = false): readonly string[] {
  const { settings, settingsForContents = {} } = databases[database];
  const entries = [...Object.entries(servers?.[database]?.settings ?? {}), ...(opensContents ? Object.entries(settingsForContents) : [])];
  return entries.flatMap(([name, value]) => settings.args(name, textOf(value)));
}
