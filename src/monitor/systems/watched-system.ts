/** The systems that can be watched: how their servers are written and asked, and what things are called there. */
import { LightconeError } from '../../core/index.ts';
import type { CanaryServer } from '../../systems/index.ts';
import { mongodbForm, mysqlForm, serversIn } from '../connection-string.ts';
import type { View } from '../polling/view.ts';
import { parsePostgresAddresses } from '../postgres-address.ts';
import { type AddressForm, distinctServers, type ServerAddress, serversAt } from '../server-address.ts';
import type { Encryption } from '../tls-settings.ts';
import { etcdCollector, etcdMembersAt } from './etcd/look-at-etcd.ts';
import { type JsonFields, lookAtJson } from './json/look-at-json.ts';
import { mongodbCollector } from './mongodb/collector.ts';
import { mysqlCollector } from './mysql/collector.ts';
import { lookAtNats } from './nats/look-at-nats.ts';
import { lookAtPatroni } from './patroni/look-at-patroni.ts';
import { postgresCollector } from './postgres/look-at-postgres.ts';
import { lookAtRabbitmq } from './rabbitmq/look-at-rabbitmq.ts';
import { redisServersAt } from './redis/address.ts';
import { RedisCollector } from './redis/look-at-redis.ts';
import {
  etcdWords,
  mongodbWords,
  mysqlWords,
  oplogTime,
  postgresWords,
  rabbitmqWords,
  redisWords,
  usualWords,
  type Words,
  walPosition,
} from './words.ts';
import { zookeeperCollector } from './zookeeper/look-at-zookeeper.ts';

export type Environment = { readonly [name: string]: string | undefined };
export type Look = (timeoutMs: number) => Promise<readonly View[]>;

/** Servers that can be asked. */
export interface Asking {
  readonly look: Look;
  readonly servers: readonly (CanaryServer & { readonly node: string })[];
  /** Ends the connections that `look` keeps open. */
  readonly close?: () => Promise<void>;
}

/** What a question needs besides addresses. */
export interface Access extends Encryption {
  /** May have a password where `password` is absent, under the name that the system's own tools use. */
  readonly environment: Environment;
  readonly password?: string | undefined;
  /** How often the data of all servers are compared. Absent: never. */
  readonly compareEveryMs?: number | undefined;
  /** Redis: the password of the Sentinels, if it differs. */
  readonly sentinelPassword?: string | undefined;
  /** Redis: whether servers that Sentinels or cluster nodes name may be contacted, and as which user. */
  readonly discover?: boolean | undefined;
  readonly discoverAs?: string | undefined;
  /** Where servers of one's own say in JSON whether they lead. */
  readonly answer?: JsonFields | undefined;
}

export interface WatchedSystem {
  readonly name: string;
  /** How an address is written. */
  readonly form: string;
  readonly words: Words;
  /** Whether a write needs the servers' majority. */
  readonly needsMajority: boolean;
  /** The observations that it takes to see that a replica commits writes of its own. `--once` makes them if the first shows a problem. */
  readonly looksForWriters?: number;
  /** The unit of positions. Null: the system has no comparable positions. */
  readonly unit: string | null;
  /** A position as the system writes it. */
  position(position: number): string;
  /** Prepares to ask the servers at these addresses. Throws LC_USAGE. The message contains no secret. */
  asking(addresses: readonly string[], access: Access): Asking;
}

const postgres: WatchedSystem = {
  name: 'postgres',
  words: postgresWords,
  needsMajority: false,
  unit: 'bytes',
  position: walPosition,
  form: 'postgres://USER@HOST:PORT/DATABASE',
  asking(addresses, { environment, password = environment.PGPASSWORD, ...encryption }) {
    const servers = distinctServers(
      addresses.flatMap((address, i) => parsePostgresAddresses(address, i + 1, { ...environment, PGPASSWORD: password }, encryption)),
    );
    return {
      ...postgresCollector(servers),
      servers: servers.map(({ login, ...server }) => ({ ...server, ...login })),
    };
  },
};

const mysql: WatchedSystem = {
  name: 'mysql',
  words: mysqlWords,
  looksForWriters: 4,
  needsMajority: false,
  unit: 'transactions',
  position: String,
  form: 'mysql://USER@HOST:PORT',
  asking(addresses, { environment, password = environment.MYSQL_PWD, ...encryption }) {
    const servers = serversIn(addresses, mysqlForm, { ...encryption, password });
    return { ...mysqlCollector(servers), servers };
  },
};

const mongodb: WatchedSystem = {
  name: 'mongodb',
  words: mongodbWords,
  needsMajority: true,
  unit: 's',
  position: oplogTime,
  form: 'mongodb://USER@HOST:PORT,HOST:PORT',
  asking(addresses, { environment, password = environment.MONGODB_PASSWORD, ...encryption }) {
    const servers = serversIn(addresses, mongodbForm, { ...encryption, password });
    return { ...mongodbCollector(servers), servers };
  },
};

const etcd: WatchedSystem = {
  name: 'etcd',
  words: etcdWords,
  needsMajority: true,
  unit: 'entries',
  position: String,
  form: 'http://HOST:PORT',
  asking(addresses, { compareEveryMs, environment, password, ...encryption }) {
    const members = etcdMembersAt(addresses, environment, password, encryption);
    return { look: etcdCollector(members, compareEveryMs), servers: members };
  },
};

/** Servers whose addresses have the same form. `variable`: where the system's own tools look for a password. */
function askedBy(
  form: AddressForm,
  look: (servers: readonly ServerAddress[], timeoutMs: number) => Promise<readonly View[]>,
  variable?: string,
) {
  return {
    form: `${form.scheme}://${form.login === true ? 'USER@' : ''}HOST:PORT`,
    asking(addresses: readonly string[], { environment, password = environment[variable ?? ''], ...encryption }: Access): Asking {
      const servers = serversAt(addresses, form, { ...encryption, password });
      return { look: (timeoutMs) => look(servers, timeoutMs), servers };
    },
  };
}

const redis: WatchedSystem = {
  name: 'redis',
  words: redisWords,
  needsMajority: false,
  unit: 'bytes',
  position: String,
  form: 'redis://USER@HOST:PORT',
  asking(addresses, { environment, password = environment.REDISCLI_AUTH, discover, discoverAs, ...access }) {
    const servers = redisServersAt(addresses, { ...access, password });
    const model = servers.find(({ isSentinel }) => isSentinel !== true);
    const login = { user: discoverAs ?? model?.user, password: model?.password ?? password, tls: (model ?? servers[0])?.tls };
    const given = Object.fromEntries(Object.entries(login).filter(([, value]) => value !== undefined));
    const collector = new RedisCollector(servers, discover === true ? given : null);
    return { look: (timeoutMs) => collector.look(timeoutMs), servers: collector.servers, close: async () => collector.close() };
  },
};

const zookeeper: WatchedSystem = {
  name: 'zookeeper',
  words: usualWords,
  needsMajority: true,
  unit: 'transactions',
  position: (zxid) => `0x${zxid.toString(16)}`,
  form: 'zookeeper://HOST:PORT',
  asking(addresses, access) {
    const servers = serversAt(addresses, { system: 'ZooKeeper', scheme: 'zookeeper', port: 2181 }, access);
    return { look: zookeeperCollector(servers), servers };
  },
};

const nats: WatchedSystem = {
  name: 'nats',
  words: usualWords,
  needsMajority: true,
  unit: null,
  position: () => '',
  ...askedBy({ system: "NATS' monitoring", scheme: 'nats', port: 8222 }, lookAtNats),
};

const rabbitmq: WatchedSystem = {
  name: 'rabbitmq',
  words: rabbitmqWords,
  needsMajority: true,
  unit: null,
  position: () => '',
  ...askedBy({ system: "RabbitMQ's management", scheme: 'rabbitmq', port: 15_672, login: true }, lookAtRabbitmq),
};

const patroni: WatchedSystem = {
  name: 'patroni',
  words: postgresWords,
  needsMajority: false,
  unit: 'bytes',
  position: walPosition,
  ...askedBy({ system: "Patroni's REST API", scheme: 'patroni', port: 8008, login: true }, lookAtPatroni),
};

const jsonForm: AddressForm = { system: 'JSON over HTTP', scheme: 'json', port: 80, login: true };

const json: WatchedSystem = {
  name: 'json',
  words: usualWords,
  needsMajority: false,
  unit: 'entries',
  position: String,
  form: 'json://USER@HOST:PORT',
  asking(addresses, { answer, ...access }) {
    const servers = serversAt(addresses, access.tls === undefined ? jsonForm : { ...jsonForm, port: 443 }, access);
    if (answer === undefined)
      throw new LightconeError(
        'LC_USAGE',
        'json:// needs a configuration that says what the answers mean: see `answer` in docs/reference/watch.md',
      );
    return { look: (timeoutMs) => lookAtJson(servers, answer, timeoutMs), servers };
  },
};

/** By the scheme of an address. */
const schemes: { readonly [scheme: string]: WatchedSystem } = {
  postgres,
  postgresql: postgres,
  mysql,
  mariadb: mysql,
  mongodb,
  'mongodb+srv': mongodb,
  http: etcd,
  https: etcd,
  redis,
  rediss: redis,
  'redis-sentinel': redis,
  'rediss-sentinel': redis,
  zookeeper,
  nats,
  rabbitmq,
  patroni,
  json,
};

/** One line for each system, for the help. */
export const addressForms: readonly string[] = [postgres, mysql, mongodb, etcd, redis, zookeeper, nats, rabbitmq, patroni].map(
  ({ name, form }) => (form.startsWith(name) ? form : `${form} (${name})`),
);

/**
 * Returns the system of the first address. All addresses must be of one system. Throws LC_USAGE; the message does not repeat the
 * address.
 */
export function watchedSystem([first = '']: readonly string[]): WatchedSystem {
  const scheme = /^([a-z+-]+):/.exec(first)?.[1] ?? '';
  const system = Object.hasOwn(schemes, scheme) ? schemes[scheme] : undefined;
  if (system !== undefined) return system;
  throw new LightconeError('LC_USAGE', `address 1 names no system that can be watched: write ${addressForms.join(', ')}`);
}
