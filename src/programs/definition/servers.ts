/** Checks the `servers` of a program. */
import type { OptionFields } from '../../core/index.ts';
import { type DatabaseName, databases } from '../databases/databases.ts';
import type { ServerOptions } from '../databases/server-options.ts';
import { checkDefinitionFields, namedIn, refuseDefinition } from './deployment.ts';

const SERVER_FIELDS: OptionFields<ServerOptions> = { settings: 'refuse', databases: 'refuse' };

const MOST_SETTINGS = 100;
const MOST_DATABASES = 16;
/** PostgreSQL cuts longer names. */
const DATABASE_NAME = /^[A-Za-z_][\w-]{0,62}$/;

function checkSettings(settings: unknown, database: DatabaseName, source: string): void {
  const path = `servers.${database}.settings`;
  const entries = namedIn(settings, path, source);
  if (entries.length > MOST_SETTINGS) refuseDefinition(source, `\`${path}\` has ${entries.length} fields; the limit is ${MOST_SETTINGS}`);
  for (const [name, value] of entries) {
    if (!/^[a-z][\w.-]*$/i.test(name)) refuseDefinition(source, `\`${path}\` has ${JSON.stringify(name)}, which is no name of a setting`);
    if (databases[database].settings.reserved.test(name.replaceAll('-', '_')))
      refuseDefinition(source, `\`${path}\` cannot have ${name}, which the simulation depends on: leave it out`);
    // Redis would take a value that begins with two dashes for the next setting.
    if (typeof value === 'string' ? /^--|[\0\n]/.test(value) : typeof value !== 'boolean' && !Number.isFinite(value))
      refuseDefinition(source, `\`${path}.${name}\` must be a number, true, false or one line of text without a leading --`);
  }
}

function checkDatabases(names: unknown, database: DatabaseName, source: string): void {
  const path = `servers.${database}.databases`;
  if (database === 'redis') refuseDefinition(source, `\`${path}\` is not needed: a client selects one by its number`);
  const isList = Array.isArray(names) && names.length > 0 && names.length <= MOST_DATABASES && new Set(names).size === names.length;
  if (!isList || !names.every((name) => typeof name === 'string' && DATABASE_NAME.test(name)))
    refuseDefinition(source, `\`${path}\` must list 1 to ${MOST_DATABASES} different names such as "shop", not ${JSON.stringify(names)}`);
}

/** Throws LC_USAGE. */
export function checkServers(servers: unknown, available: readonly DatabaseName[], source: string): void {
  for (const [name, options] of namedIn(servers, 'servers', source)) {
    const database = available.find((each) => each === name);
    if (database === undefined) return refuseDefinition(source, `\`servers\` has ${JSON.stringify(name)}, which \`databases\` lacks`);
    checkDefinitionFields(source, `servers.${name}`, options, SERVER_FIELDS);
    for (const [field, value] of namedIn(options, `servers.${name}`, source)) {
      if (value === undefined) continue;
      if (field === 'settings') checkSettings(value, database, source);
      else checkDatabases(value, database, source);
    }
  }
}
