/** Finds the addresses of servers in environment variables: URLs, DSNs, and groups such as `DB_HOST` with `DB_PORT`. */
import { percentDecode } from '../../base/core/index.ts';
import { type DatabaseName, kindAtPort, kindNamedIn } from '../stores/index.ts';

export type Variables = { readonly [name: string]: string };

/** `other`: a database or broker for which Lightcone has no temporary server. */
export type ServerKind = DatabaseName | 'mail' | 'other';

/** What an address is replaced with. */
export interface Target {
  readonly host: string;
  readonly port: number;
  /** The URL of a database. It has the user, the name and the parameters that a replaced URL may lack. */
  readonly url?: string;
}

export interface Address {
  /** Undefined: the settings only say that it is a database. */
  readonly kind: ServerKind | undefined;
  readonly host: string | undefined;
  readonly port: number | undefined;
  /** The path of a Unix socket, or of the folder that holds it. */
  readonly socket: string | undefined;
  readonly needsTls: boolean;
  /** Of a URL of MongoDB. */
  readonly mongodb?: { readonly replicaSet: string | null; readonly password: string } | undefined;
}

export interface AddressInText extends Address {
  replace(target: Target): string;
}

export interface AddressInVariables extends Address {
  /** The variable that holds the host. */
  readonly variable: string;
  /** Present if no variable holds the port, so that the service may have its own: the name under which `replace` offers the port. */
  readonly missingPort?: string | undefined;
  /** Returns the variables that change. */
  replace(target: Target): Variables;
}

const OTHER_SERVER =
  /(^|[^a-z])(kafka|nats|memcached?|mssql|sqlserver|sqlsrv|oracle|cockroach(db)?|clickhouse|cassandra|elastic(search)?|opensearch|neo4j)([^a-z]|$)/i;
const MAIL_SERVER = /smtp|(^|[^a-z])e?mail([^a-z]|$)/i;
const ABOUT_DATABASE = /(^|[^a-z])(db|databases?|datasource|sql|rds|typeorm|sequelize|knex|dsn|connectionstrings?)([^a-z]|$)/i;
const DEMANDS_TLS = /\b(ssl-?_?\s?mode=(require|verify)|(ssl|tls|useSSL|requireSSL)=(true|1|skip-verify)|sslaccept=)/i;
/** They would lead to the real server after all, or demand its certificate. */
const SERVER_PARAMETER =
  /^(host(addr)?|port|(unix_?)?socket(Path)?|ssl.*|tls.*|(use|require)SSL|channel_binding|replicaSet|authSource|authMechanism|srv.*)$/i;

/** The kind of server that a name, a scheme or the name of a driver stands for. */
export function serverKindIn(text: string): ServerKind | undefined {
  if (/pgsql|psql|pgbouncer|(^|[^a-z])pgx?([^a-z]|$)/i.test(text)) return 'postgres';
  if (/trilogy/i.test(text)) return 'mysql';
  return kindNamedIn(text) ?? (MAIL_SERVER.test(text) ? 'mail' : OTHER_SERVER.test(text) ? 'other' : undefined);
}

export const isAboutDatabase = (text: string): boolean => ABOUT_DATABASE.test(text);

export const portIn = (text: string | undefined): number | undefined =>
  text !== undefined && /^\d{1,5}$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535 ? Number(text) : undefined;

type Location = Pick<Address, 'host' | 'port' | 'socket'>;

/** Reads `host`, `host:port`, `/socket` or `host:/socket`. Of a list, the first counts. Null for any other text. */
export function parseLocation(text: string): Location | null {
  const [match, host, port, socket] = /^(\[[\da-f:.]+\]|::1|[\w.-]*)(?::(\d{1,5})|:?(\/[^,]*))?(?:,[\w.:,[\] -]*)?$/i.exec(text) ?? [];
  return match ? { host: host || undefined, port: portIn(port), socket } : null;
}

/** A password may hold any character, so the host begins after the last `@`. After a host with a port, that may be in a parameter. */
const URL_PARTS = /^([a-z][\w+:.-]*):\/\/(?:([^/?@:]*:(?!\d+[/?][^@]*=).*|[^/?]*)@)?([^/?;@]*)(\/[^?;@]*)?(?:([?;])(.*))?$/is;
const SOCKET_SCHEME = /^unix$|\+(unix|socket)$/i;

function addressOfUrl(text: string, name: string): AddressInText | null {
  const [, scheme, writtenLogin = '', authority = '', path = '', separator = '?', query = ''] = URL_PARTS.exec(text) ?? [];
  if (scheme === undefined || /^(https?|wss?|file|s3|sqlite.*|jdbc:(sqlite|h2).*)$/i.test(scheme)) return null;
  const kind = serverKindIn(scheme) ?? (/^(tcp|tls|unix|ecto)$/i.test(scheme) ? serverKindIn(name) : undefined);
  if (kind === undefined && !isAboutDatabase(name) && scheme !== 'ecto') return null;
  // Such as `mail+api://KEY@default`, which is reached over HTTP.
  if (kind === 'mail' && !/^(smtp|tcp|tls)/i.test(scheme)) return null;
  const parameters = new URLSearchParams(query);
  const isSocket = SOCKET_SCHEME.test(scheme);
  const named = ['host', 'socket', 'unix_socket', 'socketPath'].map((each) => parameters.get(each)).find(Boolean);
  const location = parseLocation(isSocket ? path : (named ?? authority.replace(/%2f/gi, '/')));
  const replace = (target: Target): string => {
    const [, , login, , ownPath = '', , ownQuery = ''] = URL_PARTS.exec(target.url ?? '') ?? [];
    const plain = isSocket
      ? (kind ?? 'tcp')
      : scheme
          .replace(/\+(srv|tls|ssl)$/i, '')
          .replace(/^(redis|valkey|smtp|amqp)s$/i, '$1')
          .replace(/^tls$/i, 'tcp');
    const kept = query.split('&').filter((pair) => pair !== '' && !SERVER_PARAMETER.test(pair.split('=')[0] as string));
    // Drivers such as lib/pq demand TLS unless they are told otherwise.
    const withoutTls = [...parameters.keys()].includes('sslmode') ? ['sslmode=disable'] : [];
    const added = ownQuery.split('&').filter((pair) => pair !== '' && !kept.includes(pair));
    const pairs = [...kept, ...withoutTls, ...added];
    // Any user can log in to a temporary SQL server, and a service may depend on its user's name.
    const userName = login === undefined ? '' : writtenLogin.replace(/:.*/s, '') || login;
    const user = userName === '' || /^jdbc:/i.test(scheme) ? '' : `${userName}@`;
    const database = isSocket || path.length <= 1 ? ownPath : path;
    return `${plain}://${user}${target.host}:${target.port}${database}${pairs.length === 0 ? '' : separator + pairs.join('&')}`;
  };
  return {
    kind,
    host: location?.host,
    port: portIn(parameters.get('port') ?? undefined) ?? location?.port,
    socket: location?.socket,
    needsTls: /^(rediss|valkeys|tls)$|\+srv$/i.test(scheme) || DEMANDS_TLS.test(query),
    mongodb:
      kind === 'mongodb'
        ? { replicaSet: parameters.get('replicaSet'), password: percentDecode(writtenLogin.replace(/^[^:]*:?/, '')) }
        : undefined,
    replace,
  };
}

/** The DSN of Go's MySQL driver: `user:password@tcp(host:port)/name`. */
function addressOfGoDsn(text: string): AddressInText | null {
  const [, before, inner = '', after = ''] = /^(.*@|mysql:\/\/|)(?:tcp|unix)\(([^()]*)\)(\/.*)$/s.exec(text) ?? [];
  if (before === undefined) return null;
  const { host, port, socket } = parseLocation(inner) ?? {};
  const replace = (target: Target): string => `${before}tcp(${target.host}:${target.port})${after.replace(/\btls=[\w-]+/, 'tls=false')}`;
  return { kind: 'mysql', host, port, socket, needsTls: DEMANDS_TLS.test(after), replace };
}

const PAIR = /([a-z][\w-]*(?: (?:id|source|mode|catalog))?)\s*=\s*('(?:\\.|[^'\\])*'|"[^"]*"|[^;\s]*)/gi;
const HOST_KEY = /^(host|hostaddr|server|data source|unix_socket)$/i;

/** The DSNs of libpq (`host=db port=5432`), PDO (`mysql:host=db;port=3306`) and ADO.NET (`Server=db;Port=5432`). */
function addressOfPairs(text: string, name: string): AddressInText | null {
  const [, driver = '', rest = ''] = /^(\w+:(?=\w+=))?(.*)$/s.exec(text) ?? [];
  const pairs = [...rest.matchAll(PAIR)];
  const valueAt = (key: RegExp): string | undefined => pairs.find((pair) => key.test(pair[1] as string))?.[2]?.replace(/^['"]|['"]$/g, '');
  const [where, database] = [valueAt(HOST_KEY), valueAt(/^(dbname|database|initial catalog)$/i)];
  const isLibpq = driver === '' && !rest.replace(PAIR, '').includes(';');
  const named = serverKindIn(driver) ?? serverKindIn(name);
  if (pairs[0]?.index !== 0 || (where === undefined && valueAt(/^dbname$/) === undefined)) return null;
  if ((named === undefined && database === undefined && !isAboutDatabase(name)) || /\.(db|sqlite3?)$|:memory:/.test(where ?? ''))
    return null;
  const location = parseLocation(where ?? '');
  const replace = (target: Target): string => {
    const kept = pairs.filter(([, key = '']) => !HOST_KEY.test(key) && !/^(port|ssl ?mode)$/i.test(key)).map(([pair]) => pair);
    const withoutTls = valueAt(/^sslmode$/) === undefined ? [] : ['sslmode=disable'];
    return driver + [`host=${target.host}`, `port=${target.port}`, ...kept, ...withoutTls].join(isLibpq ? ' ' : ';');
  };
  return {
    kind: named ?? (isLibpq && valueAt(/^dbname$/) !== undefined ? 'postgres' : undefined),
    host: location?.host,
    port: portIn(valueAt(/^port$/i)) ?? location?.port,
    socket: location?.socket,
    needsTls: DEMANDS_TLS.test(rest),
    replace,
  };
}

/** The address in a URL or a DSN. `name` is that of its variable or setting. */
export function addressInText(text: string, name: string): AddressInText | null {
  return addressOfGoDsn(text) ?? (text.includes('://') ? addressOfUrl(text, name) : null) ?? addressOfPairs(text, name);
}

/** The endings of the variables of a group that hold a host, with or without a port. */
const HOST_ENDINGS = [
  'HOST',
  'HOSTNAME',
  'HOST_NAME',
  'HOSTADDR',
  'HOSTS',
  'SERVER',
  'SERVERS',
  'ADDR',
  'ADDRESS',
  'ENDPOINT',
  'URL',
  'NODES',
  'BROKERS',
];
const PORT_ENDINGS = ['PORT', 'TCP_PORT'];
const SOCKET_ENDINGS = ['SOCKET', 'SOCKET_PATH', 'UNIX_SOCKET', 'UNIX_PORT'];
const DRIVER_ENDINGS = ['TYPE', 'DIALECT', 'CONNECTION', 'CLIENT', 'DRIVER', 'ENGINE', 'ADAPTER'];
/** Such as `DB_`, or `PG` in `PGHOST`. */
const PREFIX = '.+?_|PG|DB|MYSQL|REDIS|MONGO|SMTP|MAIL';
/** As in `DB_HOST_REPLICA`. Any other word makes it another setting, as in `EMAIL_HOST_USER`. */
const SUFFIX =
  '_(?:\\d+|READ(?:ER|ONLY)?|WRITER?|R[OW]|REPLICA(?:_?\\d+)?|PRIMARY|SECONDARY|MASTER|SLAVE|TEST|DEV|DEVELOPMENT|LOCAL|STAGING|PROD|PRODUCTION)';
const GROUP_MEMBER = new RegExp(`^(${PREFIX})(${[...SOCKET_ENDINGS, ...PORT_ENDINGS, ...HOST_ENDINGS].join('|')})(${SUFFIX})?$`, 'i');

interface Group {
  readonly prefix: string;
  readonly suffix: string;
  readonly isLowerCase: boolean;
}

function addressOfGroup({ prefix, suffix, isLowerCase }: Group, variables: Variables): AddressInVariables | null {
  const nameOf = (ending: string): string => prefix + (isLowerCase ? ending.toLowerCase() : ending) + suffix;
  const present = (endings: readonly string[]): readonly string[] => endings.map(nameOf).filter((name) => variables[name]);
  const hosts = present(HOST_ENDINGS).flatMap((name) => {
    const location = parseLocation(variables[name] as string);
    // `URL` and `ADDRESS` also name what is no server.
    const isServer =
      location !== null && (!/URL/i.test(name) || location.port !== undefined) && !/^(true|false|null|\d+)$/.test(location.host ?? '');
    return isServer ? [{ name, ...location }] : [];
  });
  const ports = present(PORT_ENDINGS).filter((name) => portIn(variables[name]) !== undefined);
  const sockets = present(SOCKET_ENDINGS).filter((name) => variables[name]?.startsWith('/'));
  const variable = hosts[0]?.name ?? ports[0] ?? sockets[0];
  if (variable === undefined) return null;
  const port = hosts[0]?.port ?? portIn(variables[ports[0] ?? '']);
  const driver = present(DRIVER_ENDINGS).map((name) => serverKindIn(variables[name] as string));
  const named = serverKindIn(prefix + suffix) ?? driver.find(Boolean);
  const isDatabase = isAboutDatabase(prefix + suffix);
  const kind = named ?? (isDatabase ? undefined : kindAtPort(port ?? 0));
  if (kind === undefined && !isDatabase) return null;
  const hasPort = ports.length > 0 || hosts.some((host) => host.port !== undefined);
  const replace = (target: Target): Variables => ({
    ...(hosts.length === 0 && { [nameOf('HOST')]: target.host }),
    ...(!hasPort && { [nameOf('PORT')]: String(target.port) }),
    ...Object.fromEntries([
      ...hosts.map(({ name, port }) => [name, port === undefined ? target.host : `${target.host}:${target.port}`]),
      ...ports.map((name) => [name, String(target.port)]),
      ...sockets.map((name) => [name, '']),
    ]),
  });
  return {
    variable,
    kind,
    host: hosts[0]?.host,
    port,
    socket: hosts[0]?.socket ?? variables[sockets[0] ?? ''],
    needsTls: present(['SSL', 'TLS', 'SSLMODE', 'SSL_MODE', 'USE_SSL', 'SSL_ENABLED']).some((name) =>
      /^(true|1|require|verify)/i.test(variables[name] as string),
    ),
    missingPort: hasPort ? undefined : nameOf('PORT'),
    replace,
  };
}

export function findAddresses(variables: Variables): readonly AddressInVariables[] {
  const inValues = Object.entries(variables).flatMap(([variable, value]): AddressInVariables[] => {
    const address = addressInText(value.trim(), variable);
    return address === null ? [] : [{ ...address, variable, replace: (target) => ({ [variable]: address.replace(target) }) }];
  });
  const groups = new Map(
    Object.keys(variables).flatMap((name) => {
      const [, prefix, ending = '', suffix = ''] = GROUP_MEMBER.exec(name) ?? [];
      if (prefix === undefined) return [];
      const group: Group = { prefix, suffix, isLowerCase: ending === ending.toLowerCase() };
      return [[JSON.stringify(group), group] as const];
    }),
  );
  return [...inValues, ...[...groups.values()].flatMap((group) => addressOfGroup(group, variables) ?? [])];
}
