import { describe, expect, it } from 'vitest';
import { type CheckedService, checkedService, databaseAddressesOf, databaseVariables } from '../../../definition/index.ts';
import { programSystem } from '../../../key-value-check/index.ts';
import { backendsOf } from '../../run/backends.ts';
import { faultsOfScenario } from '../../search/scenario-faults.ts';
import { clients } from '../../testing.ts';

const base = new URL(import.meta.url);
const checked = (more: object): CheckedService => checkedService({ entry: base, databases: ['postgres', 'redis'], ...more }, 'p.ts', base);

it('services get the endpoints, the replicas and the Sentinels', () => {
  const program = checked({
    replicas: { postgres: 2, redis: { sentinels: 2 } },
    servers: { postgres: { databases: ['shop', 'billing'] } },
  });
  const addresses = databaseAddressesOf(program);
  expect(databaseVariables(program.databases, addresses)).toEqual({
    DATABASE_URL: 'postgres://postgres@postgres:5432/shop',
    DATABASE_REPLICA_URL: 'postgres://postgres@postgres-replica:5432/shop',
    REDIS_URL: 'redis://redis:6379',
    REDIS_REPLICA_URL: 'redis://redis-replica:6379',
    REDIS_SENTINELS: 'redis-sentinel-1:26379,redis-sentinel-2:26379',
    REDIS_SENTINEL_NAME: 'mymaster',
  });
  expect(addresses.postgres.nodes?.map(({ urls }) => urls?.billing)).toEqual(
    [1, 2, 3].map((n) => `postgres://postgres@postgres-${n}:5432/billing`),
  );
});

it('a count of 0 is a single server', () => {
  expect(databaseAddressesOf(checked({ replicas: { postgres: 0 } }))).toEqual(databaseAddressesOf(checked({})));
});

describe('a definition is refused', () => {
  it.each([
    [{ replicas: 1 }, '`replicas` must be an object with at least one field'],
    [{ replicas: { mysql: 1 } }, '`replicas` has "mysql", which `databases` lacks'],
    [{ replicas: { postgres: '1' } }, '`replicas.postgres` must be 0 to 4, not "1"'],
    [{ replicas: { postgres: { count: 5 } } }, '`replicas.postgres.count` must be 0 to 4, not 5'],
    [{ replicas: { postgres: { sync: true } } }, '"replicas.postgres.sync" would be ignored: name it "synchronous"'],
    [{ replicas: { postgres: { synchronous: 2 } } }, '`replicas.postgres.synchronous` must be 0 to 1, not 2'],
    [{ replicas: { postgres: { sentinels: 3 } } }, 'only redis has Sentinels'],
    [{ replicas: { redis: { synchronous: true } } }, 'redis has no such replication: a service can send WAIT'],
    [
      { replicas: { redis: 1 }, entry: undefined, services: { 'redis-replica': { entry: base } } },
      'redis-replica is a host name of the `replicas`',
    ],
    [{ servers: { redis: { setting: {} } } }, '"servers.redis.setting" would be ignored: name it "settings"'],
    [{ servers: { redis: { settings: { 'io-threads': 4 } } } }, 'cannot have io-threads, which the simulation depends on'],
    [{ servers: { postgres: { settings: { Listen_Addresses: '*' } } } }, 'cannot have Listen_Addresses'],
    [{ servers: { redis: { settings: { save: '--port' } } } }, '`servers.redis.settings.save` must be a number, true, false or one line'],
    [{ servers: { redis: { settings: { 'a b': 1 } } } }, 'has "a b", which is no name of a setting'],
    [{ servers: { redis: { databases: ['a'] } } }, 'a client selects one by its number'],
    [{ servers: { postgres: { databases: ['a"b'] } } }, 'must list 1 to 16 different names such as "shop", not ["a\\"b"]'],
  ])('with %j', (more, message) => {
    expect(() => checked(more)).toThrow(expect.objectContaining({ code: 'LC_USAGE', message: expect.stringContaining(message) }));
  });

  it('with a stand-in', () => {
    expect(() => backendsOf(checked({ replicas: { redis: 1 }, engine: 'stand-in' }))).toThrow('`replicas.redis` needs the real Redis');
  });

  it('on real processes', () => {
    const definition = { ...clients, entry: base, databases: ['redis'], replicas: { redis: 1 } };
    expect(() => programSystem(definition, 'p.ts', base)).toThrow('`replicas` is only simulated');
  });
});

it.each([
  [{ name: 'failover', node: 'postgres' }, 'failover cannot be done to "postgres", only to: redis, redis-1, redis-2'],
  [{ name: 'replay-lag', node: 'redis' }, 'replay-lag cannot be done to "redis"'],
  [{ name: 'failover', node: 'redis', options: { detectMs: -1 } }, 'failover cannot have detectMs: -1'],
])('a scenario cannot begin %j', (action, message) => {
  const { clusters = [] } = checked({ replicas: { redis: 1 } });
  const targets = { services: ['n1'], databases: ['postgres', 'redis-1', 'redis-2'], realDatabases: [], hosts: [], clusters };
  expect(() => faultsOfScenario({ fault: 'action', ...action }, targets)).toThrow(message);
});
