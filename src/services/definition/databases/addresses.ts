/** Where the services of a program find its databases. */
import type { AddedField } from '../../../base/core/index.ts';
import { type DatabaseName, databaseNames, hasRows, SENTINEL_PORT, STORES } from '../../stores/index.ts';
import { SENTINEL_NAME } from './kinds.ts';
import { type ClusterLayout, readerEndpointOf } from './layout.ts';
import type { ServersDefinition } from './servers.ts';

export interface ServerAddress {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly url: string;
  /** The URL of each database that `servers` names. */
  readonly urls?: { readonly [database: string]: string };
}

/** With `replicas`, it leads to the current primary. */
export interface DatabaseAddress extends ServerAddress {
  /** Leads to one of the replicas. */
  readonly replica?: ServerAddress;
  /** Each server by its own name. The first is the primary until a fail-over. */
  readonly nodes?: readonly ServerAddress[];
  readonly sentinels?: readonly ServerAddress[];
  /** The name under which the Sentinels know the primary. */
  readonly sentinelName?: string;
}

/** Where each database is reached, if the program has it. */
export type DatabaseAddresses = { readonly [name in 'redis' | 'postgres']: DatabaseAddress } & AddedField<
  Exclude<DatabaseName, 'redis' | 'postgres'>,
  DatabaseAddress
>;

export const addressIn = (addresses: DatabaseAddresses, name: DatabaseName): DatabaseAddress => addresses[name] as DatabaseAddress;

export interface ProgramDatabases {
  readonly databases: readonly DatabaseName[];
  readonly servers?: ServersDefinition | undefined;
  readonly clusters?: readonly ClusterLayout[] | undefined;
}

function addressOf(database: DatabaseName, { servers, clusters }: ProgramDatabases): DatabaseAddress {
  const { url: plainUrl, port: usualPort, replicas } = STORES[database];
  const names = servers?.[database]?.databases;
  const cluster = clusters?.find((each) => each.database === database);
  const url = (host: string, port: number, name?: string): string => {
    if (cluster === undefined || replicas?.url === undefined) return plainUrl(host, port, name);
    if (cluster.members.includes(host)) return replicas.url('member', [host], name);
    return replicas.url(host === database ? 'primary' : 'replica', cluster.members, name);
  };
  const at = (host: string, port = usualPort): ServerAddress => ({
    name: host,
    host,
    port,
    url: url(host, port, names?.[0]),
    ...(names !== undefined && { urls: Object.fromEntries(names.map((name) => [name, url(host, port, name)])) }),
  });
  if (cluster === undefined) return at(database);
  const sentinels = cluster.sentinels.map((host) => at(host, SENTINEL_PORT));
  return {
    ...at(database),
    replica: at(readerEndpointOf(database)),
    nodes: cluster.members.map((host) => at(host)),
    ...(sentinels.length > 0 && { sentinels, sentinelName: SENTINEL_NAME }),
  };
}

export const databaseAddressesOf = (program: ProgramDatabases): DatabaseAddresses =>
  Object.fromEntries(databaseNames.map((name) => [name, addressOf(name, program)])) as DatabaseAddresses;

/** The environment variables by which services usually find their databases. */
export function databaseVariables(names: readonly DatabaseName[], addresses: DatabaseAddresses): { readonly [name: string]: string } {
  const variables: { [name: string]: string } = {};
  for (const name of names) {
    const { url, replica, sentinels } = addressIn(addresses, name);
    const { urlVariable, replicas } = STORES[name];
    variables[urlVariable] = url;
    const isOnlySqlDatabase = hasRows(name) && names.filter(hasRows).every((other) => other === name);
    if (isOnlySqlDatabase) variables.DATABASE_URL = url;
    if (isOnlySqlDatabase && replica !== undefined) variables.DATABASE_REPLICA_URL = replica.url;
    if (replica !== undefined && replicas !== undefined) variables[replicas.urlVariable] = replica.url;
    if (sentinels === undefined) continue;
    variables.REDIS_SENTINELS = sentinels.map(({ host, port }) => `${host}:${port}`).join();
    variables.REDIS_SENTINEL_NAME = SENTINEL_NAME;
  }
  return variables;
}
