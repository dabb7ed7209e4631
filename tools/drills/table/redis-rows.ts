/** The drills of Redis: plain replication, Sentinel and Redis Cluster. */
import { cpSync, mkdirSync, rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { RedisServer, redisProgram, SENTINEL_PASSWORD } from './redis-servers.ts';
import { type DrillRow, pages, quiet, type SystemDrills, ticket } from './row.ts';
import type { Stage, WatchOptions } from './stage.ts';

const startsUnhealthy = true;
const needsHistory = true;
/** Longer than the interval between two looks. */
const SEEN_MS = 2500;

const watch = (stage: Stage, servers: readonly RedisServer[], cluster: object = {}, options: WatchOptions = {}): Promise<void> =>
  stage.watch({ servers: servers.map(({ port }) => `redis://127.0.0.1:${port}`), ...cluster }, options);

/** As the user `watcher`, and by another host name than the servers use for each other. */
const watchAs = (stage: Stage, servers: readonly RedisServer[], cluster: object = {}, options: WatchOptions = {}): Promise<void> =>
  stage.watch(
    { servers: servers.map(({ port }) => `redis://watcher@localhost:${port}`), ...cluster },
    { environment: { REDISCLI_AUTH: 'example' }, ...options },
  );

const watchSentinel = (stage: Stage, { port }: RedisServer, cluster: object, options: WatchOptions = {}): Promise<void> =>
  stage.watch(
    { servers: [`redis-sentinel://127.0.0.1:${port}/shop`], sentinelPasswordFile: stage.write('secret', SENTINEL_PASSWORD), ...cluster },
    options,
  );

const user = (rights: string): string => `user watcher on >example ${rights}`;

async function pair(stage: Stage, ...settings: readonly string[]): Promise<readonly [RedisServer, RedisServer]> {
  const primary = await RedisServer.primary(stage, ...settings);
  const replica = await primary.replica(...settings);
  await stage.until('the primary takes writes', async () => (await primary.call('SET a b')) === 'OK');
  return [primary, replica];
}

/** A pair is watched, and then something happens to it. */
const toPair =
  (fault: (primary: RedisServer, replica: RedisServer, stage: Stage) => Promise<unknown>, ...settings: readonly string[]) =>
  async (stage: Stage): Promise<void> => {
    const [primary, replica] = await pair(stage, ...settings);
    await watch(stage, [primary, replica]);
    await fault(primary, replica, stage);
  };

const cannotWrite = (says: RegExp) => pages('cannot-write', 'cannot-write', { says });

/** The primary's files are copied, it takes more writes and is stopped, and the copy is put back. */
const restored =
  (...settings: readonly string[]) =>
  async (stage: Stage): Promise<void> => {
    const [primary, replica] = await pair(stage, ...settings);
    const [folder, copy] = [stage.path(primary.name), stage.path('copy')];
    await primary.call('SAVE');
    cpSync(folder, copy, { recursive: true });
    await watch(stage, [primary, replica]);
    for (const command of ['SET newer key', 'SAVE']) await primary.call(command);
    await sleep(SEEN_MS);
    await primary.stop();
    rmSync(folder, { recursive: true });
    cpSync(copy, folder, { recursive: true });
    await primary.start();
  };

const plain: readonly DrillRow[] = [
  {
    name: 'redis-writers-held',
    situation: '`CLIENT PAUSE WRITE` holds a writer back, and there is no canary',
    expected: cannotWrite(/no commit ends|CLIENT PAUSE/),
    async run(stage) {
      const [primary, replica] = await pair(stage);
      await watch(stage, [primary, replica]);
      await primary.call('CLIENT PAUSE 100000 WRITE');
      primary.sendAndWait('SET a c');
    },
  },
  {
    name: 'redis-idle-consumer',
    situation: 'a consumer blocks on an empty list',
    expected: quiet(),
    async run(stage) {
      const [primary, replica] = await pair(stage);
      await watch(stage, [primary, replica]);
      primary.sendAndWait('BLPOP jobs 0');
    },
  },
  {
    name: 'redis-promoted-replica',
    situation: 'a replica is promoted while its primary runs',
    expected: pages('split-brain', 'split-brain'),
    inCi: true,
    run: toPair((_, replica) => replica.call('REPLICAOF NO ONE')),
  },
  {
    name: 'redis-empty-restart',
    situation: 'a primary without persistence restarts, and a client writes at once',
    expected: pages('lost-write', 'data-loss', { needsHistory }),
    run: toPair(async (primary) => {
      await primary.kill();
      await (await primary.start()).call('SET new key');
    }),
  },
  {
    name: 'redis-old-snapshot',
    situation: 'the primary crashes, and comes back with an older snapshot',
    expected: pages('lost-write', 'data-loss', { needsHistory }),
    async run(stage) {
      const [primary, replica] = await pair(stage);
      for (const command of ['SAVE', 'SET newer key']) await primary.call(command);
      await watch(stage, [primary, replica]);
      await primary.kill();
      await primary.start();
    },
  },
  {
    name: 'redis-restored-snapshot',
    situation: 'the primary is stopped cleanly, and an older snapshot is put back',
    expected: pages('lost-write', 'data-loss', { needsHistory }),
    run: restored(),
  },
  {
    name: 'redis-restored-aof',
    situation: 'the primary is stopped cleanly, and an older append-only file is put back',
    expected: pages('lost-write', 'data-loss', { needsHistory }),
    run: restored('appendonly yes', 'appendfsync always'),
  },
  {
    name: 'redis-max-clients',
    situation: "the primary reaches `maxclients` while the watcher's connection is open",
    expected: cannotWrite(/no more connections/),
    run: toPair((primary) => primary.call('CONFIG SET maxclients 2')),
  },
  {
    name: 'redis-writable-replica',
    situation: 'a replica accepts writes',
    expected: ticket('degraded', 'degraded', { says: /replica-read-only/ }),
    run: toPair((_, replica) => replica.call('CONFIG SET replica-read-only no')),
  },
  {
    name: 'redis-drained-queue',
    situation: 'the last key is deleted just before a clean restart with an append-only file',
    expected: quiet(),
    run: toPair(async (primary) => {
      await primary.call('DEL a');
      await primary.stop();
      await primary.start();
    }, 'appendonly yes'),
  },
  {
    name: 'redis-lost-writes',
    situation: 'the primary acknowledges writes that its replica does not get, and the replica is promoted',
    expected: pages('lost-write', 'data-loss', { needsHistory }),
    async run(stage) {
      const [primary, replica] = await pair(stage);
      await watch(stage, [primary, replica], { canary: true });
      await primary.call('ACL SETUSER default -psync -sync');
      await primary.call('CLIENT KILL TYPE replica');
      await sleep(SEEN_MS);
      await primary.kill();
      await replica.call('REPLICAOF NO ONE');
    },
  },
  {
    name: 'redis-primary-frozen',
    situation: 'the primary freezes, and its replica still calls the link up',
    expected: cannotWrite(/did not answer/),
    run: toPair(async ({ name }, _, stage) => stage.processes.pause(name)),
  },
  {
    name: 'redis-out-of-memory',
    situation: 'the primary reaches `maxmemory` and may not evict',
    expected: cannotWrite(/out of memory/),
    run: toPair((primary) => primary.call('CONFIG SET maxmemory 500kb')),
  },
  {
    name: 'redis-min-replicas',
    situation: 'writes need two replicas, and there is one',
    expected: cannotWrite(/min-replicas-to-write/),
    run: toPair((primary) => primary.call('CONFIG SET min-replicas-to-write 2')),
  },
  {
    name: 'redis-failed-save',
    situation: 'a background save fails, which stops writes',
    expected: cannotWrite(/background save failed/),
    run: toPair((primary, _, stage) => {
      mkdirSync(stage.path(`${primary.name}/dump.rdb`));
      return primary.call('BGSAVE');
    }, 'save 3600 1'),
  },
  {
    name: 'redis-loading',
    situation: 'the primary restarts, and loads its data for a long time',
    expected: cannotWrite(/is loading/),
    run: toPair(async (primary) => {
      for (let key = 0; key < 300; key++) await primary.call(`SET k${key} ${'x'.repeat(1100)}`);
      await primary.call('SAVE');
      await primary.kill();
      await primary.spawn('--key-load-delay', '200000', '--loading-process-events-interval-bytes', '1024');
    }, 'rdbcompression no'),
  },
  {
    name: 'redis-chain-broken',
    situation: 'the middle of a chain of replicas loses its link',
    expected: ticket('replica-detached', 'replica-detached'),
    async run(stage) {
      const [primary, middle] = await pair(stage);
      await watch(stage, [primary, middle, await middle.replica()]);
      await primary.call('ACL SETUSER default -psync -sync');
      await primary.call('CLIENT KILL TYPE replica');
    },
  },
  {
    name: 'redis-without-info',
    situation: "the watcher's user loses the right to `INFO`",
    expected: ticket('watcher-problem', 'watcher-problem', { says: /ACL SETUSER watcher \+info/ }),
    async run(stage) {
      const [primary, replica] = await pair(stage, user('+info'));
      await watchAs(stage, [primary, replica]);
      await primary.call('ACL SETUSER watcher -info');
    },
  },
  {
    name: 'redis-least-privilege',
    situation: 'a chain of replicas under other host names, a canary, and a user with the least privileges',
    expected: quiet('no alert', /2 replicas agree\.$/),
    async run(stage) {
      const rights = user('+info +get +set ~lightcone:*');
      const [primary, middle] = await pair(stage, rights);
      await watchAs(stage, [primary, middle, await middle.replica(rights)], { canary: true });
    },
  },
  {
    name: 'redis-aof-restart',
    situation: 'the primary crashes, and comes back from its append-only file',
    expected: quiet(),
    run: toPair(async (primary) => primary.kill().then(() => primary.start()), 'appendonly yes', 'appendfsync always'),
  },
];

const sentinels: readonly DrillRow[] = [
  {
    name: 'redis-sentinel-switchover',
    situation: 'only a Sentinel is configured, with `discover`, and is told to fail over',
    expected: quiet('no page'),
    async run(stage) {
      const sentinel = await (await pair(stage))[0].sentinel();
      await watchSentinel(stage, sentinel, { discover: true });
      await sentinel.call('SENTINEL FAILOVER shop');
    },
  },
  {
    name: 'redis-sentinel-fail-over',
    situation: 'the primary is killed, and a Sentinel promotes the replica',
    expected: ticket('server-silent', 'silence'),
    async run(stage) {
      const [primary] = await pair(stage);
      await watchSentinel(stage, await primary.sentinel(), { discover: true });
      await primary.kill();
    },
  },
  {
    name: 'redis-sentinel-old-primary-writes',
    situation: "a client goes on writing to the old primary after a Sentinel's failover",
    expected: pages('split-brain', 'split-brain', { says: /advances although/, needsHistory }),
    async run(stage) {
      const [primary, replica] = await pair(stage);
      const sentinel = await primary.sentinel();
      await watchSentinel(stage, sentinel, { discover: true });
      primary.keepWriting();
      await sentinel.call('SENTINEL FAILOVER shop');
      await stage.until('the replica is promoted', async () => (await replica.info()).role === 'master');
    },
  },
  {
    name: 'redis-sentinel-names-replica',
    situation: 'the servers change roles by `FAILOVER`, and the Sentinel goes on naming the old primary',
    expected: cannotWrite(/which is a replica/),
    async run(stage) {
      const [primary] = await pair(stage);
      await watchSentinel(stage, await primary.sentinel(), { discover: true });
      await primary.call('FAILOVER');
    },
  },
  {
    name: 'redis-sentinel-no-candidate',
    situation: 'the only replica has `replica-priority 0`',
    expected: ticket('degraded', 'degraded', { says: /could not fail over: .* has replica-priority 0/ }),
    async run(stage) {
      const [primary] = await pair(stage, 'replica-priority 0');
      await watchSentinel(stage, await primary.sentinel(), { discover: true }, { startsUnhealthy });
    },
  },
  {
    name: 'redis-sentinel-only',
    situation: 'only a Sentinel is configured, without `discover`',
    expected: ticket('watcher-problem', 'watcher-problem', { says: /discover: true/ }),
    async run(stage) {
      await watchSentinel(stage, await (await pair(stage))[0].sentinel(), {}, { startsUnhealthy });
    },
  },
];

const clusters: readonly DrillRow[] = [
  {
    name: 'redis-cluster',
    situation: 'a Redis Cluster of three shards moves slot 0, and switches a shard over',
    expected: quiet('no alert', /each of 3 shards has one primary; 3 replicas agree\.$/),
    async run(stage) {
      const all = await RedisServer.cluster(stage, user('+info +cluster|info +cluster|nodes'));
      const [from, to, , replica] = all;
      await from.call('SET b in-slot-3300');
      await watchAs(stage, [to], { discover: true });
      await to.call(`CLUSTER SETSLOT 0 IMPORTING ${await from.call('CLUSTER MYID')}`);
      const id = await to.call('CLUSTER MYID');
      await from.call(`CLUSTER SETSLOT 0 MIGRATING ${id}`);
      await sleep(SEEN_MS);
      for (const server of [to, from]) await server.call(`CLUSTER SETSLOT 0 NODE ${id}`);
      await sleep(SEEN_MS);
      await replica.call('CLUSTER FAILOVER');
    },
  },
  {
    name: 'redis-cluster-removed-node',
    situation: "a shard's only replica is removed from a Redis Cluster, and is still configured",
    expected: ticket('degraded', 'degraded', { says: /no replica can take over from [\d.]+:\d+\./ }),
    async run(stage) {
      const all = await RedisServer.cluster(stage);
      await watch(stage, all);
      const id = await all[3].call('CLUSTER MYID');
      for (const server of all.toSpliced(3, 1)) await server.call(`CLUSTER FORGET ${id}`);
      await all[3].call('CLUSTER RESET SOFT');
    },
  },
  {
    name: 'redis-cluster-fail-over',
    situation: "a shard's primary is killed, and its replica takes over",
    expected: ticket('server-silent', 'silence'),
    async run(stage) {
      const all = await RedisServer.cluster(stage, 'cluster-node-timeout 1500');
      await watch(stage, all);
      await all[0].kill();
    },
  },
  {
    name: 'redis-cluster-shard-dead',
    situation: 'a shard that is not configured loses both its servers, and the others go on',
    expected: cannotWrite(/whose primary has failed/),
    async run(stage) {
      const [first, second, third, replica, , thirdReplica] = await RedisServer.cluster(stage, 'cluster-require-full-coverage no');
      await watch(stage, [first, second, replica]);
      await thirdReplica.kill();
      await third.kill();
    },
  },
  {
    name: 'redis-cluster-unowned-slots',
    situation: 'a hash slot has no owner',
    expected: cannotWrite(/without an owner/),
    async run(stage) {
      const all = await RedisServer.cluster(stage, 'cluster-require-full-coverage no');
      await watch(stage, all);
      await all[0].call('CLUSTER DELSLOTS 7');
    },
  },
  {
    name: 'redis-cluster-canary',
    situation: 'a canary is configured for a Redis Cluster',
    expected: ticket('watcher-problem', 'watcher-problem', { says: /no canary for Redis Cluster/, needsHistory }),
    async run(stage) {
      await watch(stage, await RedisServer.cluster(stage), { canary: true }, { startsUnhealthy });
    },
  },
];

export const redisDrills: SystemDrills = {
  system: 'Redis',
  missing: () => (redisProgram === null ? ['redis-server'] : []),
  rows: [...plain, ...sentinels, ...clusters],
};
