/**
 * The addresses of a running cluster for `check --attach`: those that `watch` takes, and `HOST:PORT` with any scheme or none.
 * Error messages never repeat an address.
 */
import { checkFields, LightconeError, type OptionFields, pickFields } from '../../../base/core/index.ts';
import type { Endpoint } from '../system.ts';
import { etcdMembersAt } from './etcd-address.ts';
import { natsClientForm, zookeeperForm } from './forms.ts';
import { parsePostgresAddresses } from './postgres-address.ts';
import { redisServersAt } from './redis-address.ts';
import { type AddressForm, type ServerAddress, serversAt } from './server-address.ts';
import { ENCRYPTION_FIELDS, type Encryption } from './tls-settings.ts';

export interface EndpointOptions extends Encryption {
  /** The built-in system at these addresses. Without one, encryption is refused, because its clients might ignore it. */
  readonly system?: string | undefined;
  /** May have a login under the names that the system's own tools use. It is read only for a built-in system. */
  readonly environment?: { readonly [name: string]: string | undefined } | undefined;
}

const ENDPOINT_FIELDS: OptionFields<EndpointOptions> = { ...ENCRYPTION_FIELDS, system: 'refuse', environment: { otherNames: ['env'] } };

type Access = Encryption & { readonly environment: NonNullable<EndpointOptions['environment']> };

interface AddressKind {
  /** The first is that of an address without one. */
  readonly schemes: readonly [string, ...string[]];
  parse(address: string, access: Access): readonly Endpoint[];
}

const withoutName = <S extends ServerAddress>({ node: _, ...endpoint }: S): Omit<S, 'node'> => endpoint;
const inForm = (form: AddressForm, address: string, access: Access) => serversAt([address], form, access).map(withoutName);

const etcd: AddressKind = {
  schemes: ['http', 'https'],
  parse: (address, { environment, ...encryption }) => etcdMembersAt([address], environment, undefined, encryption).map(withoutName),
};

const postgres: AddressKind = {
  schemes: ['postgres', 'postgresql'],
  // The defaults are left out, so that they do not hide what another address or the scenario says.
  parse: (address, { environment, ...encryption }) =>
    parsePostgresAddresses(address, 1, environment, encryption).map(({ node: _, login: { user, database, password }, ...server }) => ({
      ...server,
      ...(user === 'postgres' && password === undefined ? {} : { user }),
      ...(password === undefined ? {} : { password }),
      ...(database === 'postgres' ? {} : { database }),
    })),
};

const redis: AddressKind = {
  schemes: ['redis', 'rediss', 'redis-sentinel', 'rediss-sentinel'],
  parse: (address, { environment, ...encryption }) =>
    redisServersAt([address], { ...encryption, password: environment.REDISCLI_AUTH }).map(({ isSentinel: _, ...one }) => withoutName(one)),
};

const kinds: { readonly [system: string]: AddressKind } = {
  etcd,
  lightcone: etcd,
  postgres,
  'redis-sentinel': redis,
  zookeeper: { schemes: ['zookeeper'], parse: (address, access) => inForm({ ...zookeeperForm, login: 'optional' }, address, access) },
  nats: { schemes: ['nats', 'tls'], parse: (address, access) => inForm(natsClientForm, address, access) },
};

const ENCRYPTED: readonly string[] = ['https', 'rediss', 'rediss-sentinel', 'tls', 'ssl'];
const SCHEME = /^([a-z][a-z0-9+.-]*):\/\//i;
const HAS_PORT = /:\d+\/?$/;

const refuse = (what: string): never => {
  throw new LightconeError('LC_USAGE', `--attach: ${what}`, {});
};

/** Its errors call it address 1. */
function parseAddress(address: string, kind: AddressKind | undefined, access: Access): readonly Endpoint[] {
  const scheme = SCHEME.exec(address)?.[1]?.toLowerCase();
  const given = address.replace(SCHEME, '');
  // As in a URL. `watch` takes etcd's port here, but released commands must keep their meaning.
  const rest = scheme === 'http' && !HAS_PORT.test(given) ? given.replace(/\/?$/, ':80') : given;
  if (kind?.schemes.includes(scheme ?? kind.schemes[0])) return kind.parse(`${scheme ?? kind.schemes[0]}://${rest}`, access);
  const isEncrypted = ENCRYPTED.includes(scheme ?? '');
  const form: AddressForm = { system: 'a server', scheme: scheme ?? 'tcp', port: 0, login: 'optional' };
  return inForm(form, `${form.scheme}://${rest}`, { ...access, tls: access.tls ?? (isEncrypted ? {} : undefined) });
}

/** The addresses in a list. Hosts that follow an address of PostgreSQL belong to it, as in libpq. */
export function splitAddresses(text: string, system: string): readonly string[] {
  const addresses: string[] = [];
  for (const part of text.split(',').map((each) => each.trim())) {
    const isFurtherHost =
      system === 'postgres' && /^postgres(ql)?:\/\/([^/?]*|.*\?.*)$/.test(addresses.at(-1) ?? '') && !/@|:\/\//.test(part);
    if (part !== '') addresses.push(isFurtherHost ? `${addresses.pop()},${part}` : part);
  }
  return addresses;
}

/** Addresses joined by commas, one for each node. Their order gives the names n1, n2 ... Throws LC_USAGE and LC_FILE. */
export function parseEndpoints(text: string, options: EndpointOptions = {}): readonly Endpoint[] {
  checkFields('parseEndpoints', options, ENDPOINT_FIELDS);
  const { system = '', environment = {} } = options;
  const encryption = pickFields(options, ENCRYPTION_FIELDS);
  const kind = Object.hasOwn(kinds, system) ? kinds[system] : undefined;
  const endpoints = splitAddresses(text, system).flatMap((address, i) => {
    try {
      return parseAddress(address, kind, { ...encryption, environment });
    } catch (error) {
      if (!(error instanceof LightconeError) || error.code !== 'LC_USAGE') throw error;
      return refuse(error.message.replace(/^address 1 /, `address ${i + 1} `));
    }
  });
  if (endpoints.length === 0) return refuse('it names no address');
  if (kind === undefined && endpoints.some(({ tls }) => tls !== undefined))
    return refuse('encrypted connections are supported only for the built-in systems; attach through a local tunnel');
  const seen = new Set<string>();
  for (const { host, port } of endpoints) {
    const name = `${host}:${port}`;
    if (seen.has(name)) return refuse(`${name} is named twice; every node has an address of its own`);
    seen.add(name);
  }
  return endpoints;
}
