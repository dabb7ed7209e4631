/** The `servers` of a program: settings of its database servers, and the databases that they hold. */
import { type DatabaseName, databases } from './databases.ts';

export interface ServerOptions {
  /** As in the server's configuration file: `{ max_connections: 20 }`, `{ 'min-replicas-to-write': 1 }`. */
  readonly settings?: { readonly [name: string]: string | number | boolean };
  /** The databases to create, except on Redis. The first takes the place of the usual one in URLs, in `setup` and in queries. */
  readonly databases?: readonly string[];
}

export type ServersDefinition = { readonly [name in DatabaseName]?: ServerOptions };

const textOf = (value: string | number | boolean): string => (typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value));

/** The user's settings as arguments of the server. `opensContents`: the run will call `openContents`. */
export function settingArguments(database: DatabaseName, servers: ServersDefinition | undefined, opensContents = false): readonly string[] {
  const { settings, settingsForContents = {} } = databases[database];
  const entries = [...Object.entries(servers?.[database]?.settings ?? {}), ...(opensContents ? Object.entries(settingsForContents) : [])];
  return entries.flatMap(([name, value]) => settings.args(name, textOf(value)));
}
