/** Without a fence, the addresses in a service's variables would lead to real servers. This file replaces them. */
import { percentDecode } from '../../base/core/index.ts';
import { type DatabaseName, databaseNames, hasRows, kindAtPort } from '../stores/index.ts';
import { type Address, findAddresses, type ServerKind, type Target, type Variables } from './addresses.ts';

/** The temporary servers. */
export type Targets = { readonly [kind in DatabaseName]?: Required<Target> & { readonly replica?: Target } } & { readonly mail?: Target };

/** A name below `.invalid` never resolves, whatever port a client adds. It also tells the user why the connection failed. */
const nowhere = (kind: ServerKind): Target => ({ host: `no-${kind === 'other' ? 'such' : kind}-server-in-lightcone.invalid`, port: 1 });

/** Settings such as `DB_HOST` name no kind: they mean the database at that port, or else the program's main database. */
export function resolveKind({ kind, port }: Pick<Address, 'kind' | 'port'>, databases: readonly DatabaseName[]): ServerKind {
  const atPort = databases.find((each) => each === kindAtPort(port ?? 0));
  return kind ?? atPort ?? databases.find(hasRows) ?? 'other';
}

/** Where the clients of PostgreSQL and MySQL connect if their settings name no server. */
export function clientVariables({ postgres, mysql }: Targets, isFenced: boolean): Variables {
  const url = postgres && new URL(postgres.url);
  return {
    // Without a host, libpq takes the socket of the developer's own server.
    ...(!isFenced && { PGHOST: nowhere('postgres').host }),
    ...(url && {
      PGHOST: postgres.host,
      PGPORT: String(postgres.port),
      PGUSER: percentDecode(url.username),
      PGDATABASE: percentDecode(url.pathname.slice(1)),
    }),
    ...(mysql && { MYSQL_HOST: mysql.host, MYSQL_TCP_PORT: String(mysql.port) }),
  };
}

/**
 * Returns the variables that hold an address, changed so that each leads to a temporary server or nowhere. Addresses with one of
 * `servicePorts` stay, because a service may itself be a database.
 */
export function replaceAddresses(variables: Variables, targets: Targets, servicePorts: readonly number[] = []): Variables {
  const databases = Object.keys(targets).flatMap((key) => databaseNames.filter((kind) => kind === key));
  const temporaryAt = ({ host, port }: Address): Target | undefined =>
    [...Object.values(targets), ...databases.flatMap((kind) => targets[kind]?.replica ?? [])].find(
      (target) => target.host === host && target.port === port,
    );
  const isService = ({ host = 'localhost', port = 0 }: Address): boolean =>
    /^(localhost|127\.[\d.]+)$/.test(host) && servicePorts.includes(port);
  const changes = findAddresses(variables).map((address) => {
    if (isService(address)) return {};
    const kind = resolveKind(address, databases);
    return address.replace(temporaryAt(address) ?? (kind === 'other' ? undefined : targets[kind]) ?? nowhere(kind));
  });
  return Object.assign({}, ...changes);
}
