/** Before a losing server stops, it puts its configuration aside on its host. The journal gets only names and paths. */
import { randomBytes } from 'node:crypto';
import { ServerError, type StepContext } from '../../step.ts';
import type { Resync } from '../resync.ts';
import type { Server } from '../server.ts';
import { withSession } from '../session.ts';
import { literal } from '../sql-text.ts';
import { type Conninfo, formatConninfo, leadsTo, listsStandby, optionsMatching, PAIR, parseConninfo } from './conninfo.ts';
import { commandLineOf, mayBeSecret, type Profile, profileOf, settingOf } from './profile.ts';
import { DROP, KEEP, STATE, scriptStatement } from './scripts.ts';
import { standbyOverrides } from './standby-settings.ts';

export interface KeptConfiguration {
  /** On the server's host. */
  readonly folder: string;
  readonly tablespaces: Profile['tablespaces'];
  /** Empty: the server has no slot. */
  readonly slot: string;
  /** Empty: any name will do. */
  readonly standbyName: string;
  readonly commandLine: { readonly [name: string]: string };
}

const WRONG_PASSWORD = '28P01';
const keptKey = (node: string): string => `configuration of ${node}`;
const nameKey = (node: string): string => `name of the configuration folder of ${node}`;

/** Null: an earlier release has stopped the server. */
export const keptConfiguration = (context: StepContext, node: string): KeptConfiguration | null =>
  context.recall<KeptConfiguration>(keptKey(node)) ?? null;

export const currentSetting = async (server: Server, name: string): Promise<string> =>
  (await server.use((session) => session.value('SELECT current_setting($1, true)', [name]))) ?? '';

/** The connection string of the printed commands. */
export async function sourceOf(winner: Server): Promise<string> {
  const { host, port, tls } = winner.address;
  // The file of trusted authorities on the server's host is not known. libpq verifies against its default file if that exists.
  const encryption = tls === undefined || tls.optional !== undefined ? {} : { sslmode: 'require' };
  return formatConninfo({ host, port, user: await winner.administrator(), dbname: 'postgres', ...encryption });
}

/** `pg_rewind` cannot ask for a password, and `--write-recovery-conf` stores a password unless it comes from a password file. */
export async function passwordAdvice(node: string, winner: Server): Promise<string> {
  const line = `${winner.address.host.replaceAll(':', '\\:')}:${winner.address.port}:*:${await winner.administrator()}:PASSWORD`;
  return `if the resync needs a password, add the line ${line} to ~/.pgpass (mode 0600) of the user that runs ${node}. It must stay there if that server has no replication login of its own. A password that is typed or in PGPASSWORD would then stay in primary_conninfo of postgresql.auto.conf, which pg_monitor can read`;
}

/** The options that protect a connection, whoever logs in. */
export const PROTECTION = /^(sslmode|sslrootcert|sslcrl|sslcrldir|ssl_m.._protocol_version|channel_binding|gssencmode)$/;

/** A primary may have a `primary_conninfo` from years ago. */
export async function isOutdatedLogin(conninfo: Conninfo, winner: Server): Promise<boolean> {
  const [user, password] = [conninfo.get('user'), conninfo.get('password')];
  if (user === undefined) return false;
  const mayReplicate = `EXISTS (SELECT FROM pg_roles WHERE rolname = ${literal(user)} AND rolcanlogin AND (rolsuper OR rolreplication))`;
  if (!(await winner.holds(mayReplicate))) return true;
  if (password === undefined) return false;
  return await withSession(winner.plain({ user, password }), async () => false).catch((error: unknown) =>
    error instanceof ServerError ? error.reason === WRONG_PASSWORD : Promise.reject(error),
  );
}

/** An expression of SQL, escaped for the quotes of a configuration file. */
const escapedSql = (expression: string): string =>
  `replace(replace(replace(${expression}, chr(92), repeat(chr(92), 2)), '''', ''''''), chr(10), chr(92) || 'n')`;

const CONNINFO = "current_setting('primary_conninfo')";
const WITHOUT_ADDRESS = `(SELECT string_agg(pair[1] || '=' || coalesce(nullif(pair[2], ''), ''''''), ' ')
  FROM regexp_matches(${CONNINFO}, ${literal(PAIR)}, 'g') pair WHERE pair[1] NOT IN ('host', 'hostaddr', 'port'))`;

function readdressedUri({ address: { host, port } }: Server): string {
  const authority = `${host.includes(':') ? `[${host}]` : encodeURIComponent(host)}:${port}`;
  const withoutOptions = `rtrim(regexp_replace(${CONNINFO}, '(?<=[?&])(host|hostaddr|port)=[^&]*&?', '', 'g'), '?&')`;
  return `regexp_replace(${withoutOptions}, '^([a-z]+://([^@/]*@)?)[^/?]*', ${literal(`\\1${authority}`)})`;
}

/** The variables from which the restore script builds `primary_conninfo`. */
async function conninfoVariables(context: StepContext, own: Profile, winner: Server, standbyName: string): Promise<Record<string, string>> {
  const text = settingOf(own, 'primary_conninfo');
  const conninfo = parseConninfo(text);
  const isOutdated = await isOutdatedLogin(conninfo, winner);
  if (isOutdated) context.say(`${winner.node} refuses the login in the primary_conninfo of ${own.node}.`);
  if (isOutdated || conninfo.size === 0) {
    const options = formatConninfo({
      ...optionsMatching(conninfo, PROTECTION),
      ...(standbyName === '' ? {} : { application_name: standbyName }),
    });
    const option = options === '' ? '' : ` ${options}`;
    return { login: "'resync'", own_conninfo: "''", name_option: escapedSql(literal(option)) };
  }
  if (leadsTo(conninfo, winner.address)) return { login: "'unchanged'", own_conninfo: escapedSql(CONNINFO), name_option: "''" };
  const address = formatConninfo(optionsMatching(conninfo, /^(host|hostaddr|port)$/));
  context.say(`The primary_conninfo of ${own.node} gets the fixed address of ${winner.node} instead of ${address || 'the default'}.`);
  if (/^postgres(ql)?:/.test(text)) return { login: "'unchanged'", own_conninfo: escapedSql(readdressedUri(winner)), name_option: "''" };
  return { login: "'own'", own_conninfo: escapedSql(WITHOUT_ADDRESS), name_option: "''" };
}

function overrideVariables(context: StepContext, own: Profile, winner: Profile): Record<string, string> {
  const needed = Object.entries(standbyOverrides(own, winner));
  if (needed.length > 0)
    context.say(`As a standby, ${own.node} gets ${needed.map(([name, value]) => `${name} = ${literal(value)}`).join(', ')}.`);
  // The printed start command cannot show these options.
  const unprinted = context.hasHostCommand(own.node, 'start') ? [] : commandLineOf(own).filter(mayBeSecret);
  const overrides = [
    ...needed.map(([name, value]) => ({ name, sql: literal(value) })),
    ...unprinted.map(({ name }) => ({ name, sql: `(SELECT reset_val FROM pg_settings WHERE name = ${literal(name)})` })),
  ];
  const lines = overrides.map(({ name, sql }) => `format('%s = ''%s''', ${literal(name)}, ${escapedSql(sql)})`);
  return {
    overrides: `array_to_string(ARRAY[${lines.join(', ')}]::text[], chr(10))`,
    replaced: literal([STATE, 'primary_conninfo', ...overrides.map(({ name }) => name)].join('|')),
  };
}

const SOURCES = `SELECT sourcefile FROM pg_file_settings UNION SELECT setting FROM pg_settings WHERE name IN ('config_file', 'hba_file', 'ident_file')`;
const IN_FORCE = `${SOURCES} UNION SELECT reset_val FROM pg_settings WHERE vartype = 'string'`;
const DATA = "current_setting('data_directory')";

const PATH_VARIABLES = {
  data: DATA,
  logs: `replace(current_setting('log_directory'), ${DATA} || '/', '')`,
  sources: `array_to_string(ARRAY(${SOURCES}), chr(10))`,
  in_force: `replace(array_to_string(ARRAY(${IN_FORCE}), chr(10)), ${DATA}, '')`,
};

/** A standby without an `application_name` goes by its `cluster_name`. */
function standbyNameOf(own: Profile, winner: Profile): string {
  const clusterName = settingOf(own, 'cluster_name');
  const isListed = listsStandby(settingOf(winner, 'synchronous_standby_names'), clusterName);
  return parseConninfo(settingOf(own, 'primary_conninfo')).get('application_name') ?? (isListed ? clusterName : '');
}

export async function keepConfiguration(context: StepContext, { server, winner }: Resync): Promise<void> {
  const { node } = server;
  const name = context.recall<string>(nameKey(node)) ?? `lightcone-configuration-${randomBytes(8).toString('hex')}`;
  context.remember(nameKey(node), name);
  const [own, theirs] = [await profileOf(server), await profileOf(winner)];
  const [slot, standbyName] = [settingOf(own, 'primary_slot_name'), standbyNameOf(own, theirs)];
  const statement = scriptStatement(KEEP, {
    name: literal(name),
    slot: literal(slot),
    default_conninfo: escapedSql(literal(await sourceOf(winner))),
    ...PATH_VARIABLES,
    ...(await conninfoVariables(context, own, winner, standbyName)),
    ...overrideVariables(context, own, theirs),
  });
  const isKept = async (): Promise<true | string> =>
    (await currentSetting(server, STATE)).endsWith(`/${name}`) || 'its configuration is not kept yet';
  await server.asSuperuser(context, 'keep-configuration', [statement, 'SELECT pg_reload_conf()'], isKept);
  const printable = commandLineOf(own).filter((setting) => !mayBeSecret(setting));
  const kept: KeptConfiguration = {
    folder: (await currentSetting(server, STATE)).slice('kept:'.length),
    tablespaces: own.tablespaces,
    slot,
    standbyName,
    commandLine: Object.fromEntries(printable.map((setting) => [setting.name, setting.value])),
  };
  context.remember(keptKey(node), kept);
  context.say(`The configuration of ${node} is kept in ${kept.folder} on its host.`);
}

/** Removes the kept folder and the custom setting. */
export async function dropKeptConfiguration(context: StepContext, server: Server): Promise<void> {
  const name = context.recall<string>(nameKey(server.node));
  if (name === undefined) return;
  const statements = [
    scriptStatement(DROP, { name: literal(name) }),
    // Before version 17, ALTER SYSTEM knows only the custom settings that its session has seen.
    `RESET ${STATE}`,
    `ALTER SYSTEM RESET ${STATE}`,
    'SELECT pg_reload_conf()',
  ];
  const isDropped = async (): Promise<true | string> => (await currentSetting(server, STATE)) === '' || `it still has ${STATE}`;
  await server.asSuperuser(context, 'drop-kept-configuration', statements, isDropped);
}
