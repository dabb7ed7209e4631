/**
 * A place of its own in a running system, at which an observer writes numbers and reads them through each server. All is
 * below the name `lightcone`. Each server answers reads from its own state, which may be old; in NATS, from the stream's leader.
 */

import type { Completion } from '../../verdicts/workloads/index.ts';
import { completionOf, type Functions, ok, Refused } from './completion.ts';
import { deadlineClient } from './deadline-client.ts';
import { loginOf } from './etcd/ask.ts';
import { etcdClient } from './etcd/client.ts';
import { mongodbCanary, mongodbCanaryGrant } from './mongodb/canary.ts';
import { makeMysqlCanaryTable, mysqlCanary, mysqlCanaryGrant } from './mysql/canary.ts';
import { makeCanaryStream, natsCanary } from './nats/canary.ts';
import { always, Deadline } from './patience.ts';
import { makeCanaryTable, postgresCanary, postgresCanaryGrant } from './postgres/canary.ts';
import { Reconnecting } from './reconnecting.ts';
import { askRedis } from './redis-sentinel/ask.ts';
import { Redis } from './redis-sentinel/resp.ts';
import type { ClientOptions, SystemClient } from './system.ts';
import type { Destination } from './tls.ts';
import { zookeeperClient } from './zookeeper/client.ts';
import { flags, ZooKeeper } from './zookeeper/session.ts';

const NAME = 'lightcone';

/** The address of one server, with its login. */
export interface CanaryServer extends Destination {
  readonly user?: string;
  readonly password?: string;
  readonly database?: string;
}

interface Place {
  client(server: CanaryServer, options: ClientOptions): SystemClient;
  /** Makes the place, through the server that leads. It may be there. Throws Broken and Refused. */
  prepare?(server: CanaryServer, timeoutMs: number, servers: number): Promise<void>;
  /** The statement or setting that the canary's user lacks, if this error code means that it lacks one. */
  grantFor?(server: CanaryServer, code: string): string | undefined;
}

function redisClient(server: CanaryServer, { timeoutMs }: ClientOptions): SystemClient {
  const deadline = new Deadline(timeoutMs);
  const connection = new Reconnecting(() => Redis.connect(server, deadline.left, server));
  const functions: Functions = {
    async read() {
      const value = await (await connection.get()).command('GET', `${NAME}:canary`);
      return ok(value === null ? null : Number(value));
    },
    async write({ value }) {
      await (await connection.get()).command('SET', `${NAME}:canary`, String(value));
      return ok();
    },
  };
  return deadlineClient(functions, deadline, () => connection.close());
}

async function unlessThere(work: Promise<unknown>): Promise<void> {
  await work.catch((error) => {
    if (!(error instanceof Refused && error.code === 'NODE_EXISTS')) throw error;
  });
}

const places: { readonly [system: string]: Place } = {
  etcd: {
    client: (server, options) => etcdClient(server, options, { readMode: 'serializable' }, { prefix: `${NAME}/`, login: loginOf(server) }),
    grantFor: (_, code) => (code === 'PERMISSION_DENIED' ? `etcdctl role grant-permission ROLE --prefix readwrite ${NAME}/` : undefined),
  },
  redis: {
    client: redisClient,
    async prepare(server, timeoutMs) {
      const info = await askRedis(server, server, ['INFO'], timeoutMs);
      if (typeof info === 'string') throw new Refused(info, true);
      if (info.cluster_enabled === '1') throw new Refused('REDIS_CLUSTER', true);
    },
    grantFor({ user = 'default' }, code) {
      if (code === 'REDIS_CLUSTER') return 'there is no canary for Redis Cluster: set `canary: false`';
      return code === 'NOPERM' ? `ACL SETUSER ${user} +get +set ~${NAME}:*` : undefined;
    },
  },
  postgres: {
    client: (server, { timeoutMs }) => postgresCanary(server, timeoutMs),
    prepare: makeCanaryTable,
    grantFor: postgresCanaryGrant,
  },
  zookeeper: {
    client: (server, options) => zookeeperClient(server, options, { readMode: 'local' }, `/${NAME}`),
    async prepare(server, timeoutMs) {
      const session = await ZooKeeper.connect(server, always(timeoutMs), 10 * timeoutMs);
      try {
        for (const path of [`/${NAME}`, `/${NAME}/r`]) await unlessThere(session.create(path, '', flags.persistent));
      } finally {
        session.close();
      }
    },
  },
  nats: { client: (server, { timeoutMs }) => natsCanary(server, timeoutMs), prepare: makeCanaryStream },
  mysql: { client: (server, { timeoutMs }) => mysqlCanary(server, timeoutMs), prepare: makeMysqlCanaryTable, grantFor: mysqlCanaryGrant },
  mongodb: { client: (server, { timeoutMs }) => mongodbCanary(server, timeoutMs), grantFor: mongodbCanaryGrant },
};

/** The systems in which there can be a canary. */
export const canarySystems: readonly string[] = Object.keys(places);

/** Reads and writes `{ f, key: 'canary', value }` at one server of one of `canarySystems`. */
export const canaryClient = (system: string, server: CanaryServer, timeoutMs: number): SystemClient =>
  (places[system] as Place).client(server, { workload: 'register', node: `${server.host}:${server.port}`, name: 'canary', timeoutMs });

/** What the canary's user must be granted after an error with this code. Undefined: the error is not about a privilege. */
export const canaryGrant = (system: string, server: CanaryServer, code: string): string | undefined =>
  places[system]?.grantFor?.(server, code);

/** Creates the canary's storage in a cluster with this number of `servers`. An outcome other than `ok` gives the reason for the failure. */
export async function prepareCanary(system: string, server: CanaryServer, timeoutMs: number, servers = 1): Promise<Completion> {
  try {
    await places[system]?.prepare?.(server, timeoutMs, servers);
    return ok();
  } catch (error) {
    return completionOf(error, false);
  }
}
