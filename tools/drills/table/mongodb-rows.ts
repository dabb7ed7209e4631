/** The drills of MongoDB. */
import { condaBinary } from '../../further-servers.ts';
import { type MongoServer, PASSWORD, replicaSet } from './mongodb-servers.ts';
import { type DrillRow, pages, quiet, type SystemDrills, ticket } from './row.ts';
import type { Stage } from './stage.ts';

const ARBITER = { arbiterOnly: true };

/** Names all members in one connection string, as applications do. */
function watch(stage: Stage, servers: readonly MongoServer[], { canary = false, user = 'watcher' } = {}): Promise<void> {
  const address = `mongodb://${user}@${servers.map(({ host }) => host).join(',')}/app?replicaSet=rs&authSource=admin&w=majority`;
  return stage.watch(
    { servers: [address], canary },
    { environment: { MONGODB_PASSWORD: PASSWORD }, ...(user === 'watcher' ? {} : { startsUnhealthy: true }) },
  );
}

const failures: readonly DrillRow[] = [
  {
    name: 'mongodb-forced-member',
    situation: 'a secondary that is cut off is forced to be a replica set of its own, and both primaries take writes',
    expected: pages('split-brain', 'split-brain'),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      await servers[2].stop();
      await servers[2].start({ key: 'another0key' });
      await stage.until('it takes a login', async () => (await servers[2].run({ replSetGetConfig: 1 })).ok === 1);
      await servers[2].forceAlone();
    },
  },
  {
    name: 'mongodb-standalone-member',
    situation: 'a member is restarted without its replica set, and clients write to it',
    expected: pages('split-brain', 'split-brain', { withinMs: 15_000 }),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      await servers[2].stop();
      await servers[2].start({ set: [] });
      servers[2].keepWriting();
    },
  },
  {
    name: 'mongodb-writes-blocked',
    situation: 'the primary is left in user write block mode',
    expected: pages('cannot-write', 'cannot-write', { says: /setUserWriteBlockMode/ }),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      await servers[0].run({ setUserWriteBlockMode: 1, global: true });
    },
  },
  {
    name: 'mongodb-nobody-electable',
    situation: 'both secondaries get priority 0',
    expected: ticket('degraded', 'degraded', { says: /could not fail over/ }),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      const { config } = await servers[0].run({ replSetGetConfig: 1 });
      for (const member of config.members.slice(1)) member.priority = 0;
      await servers[0].run({ replSetReconfig: { ...config, version: config.version + 1 } });
    },
  },
  {
    name: 'mongodb-writes-hang',
    situation: 'three inserts hang before they reach the oplog (injected)',
    expected: pages('cannot-write', 'cannot-write', { says: /no commit ends/, withinMs: 20_000 }),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      await servers[0].run({ configureFailPoint: 'hangDuringBatchInsert', mode: 'alwaysOn' });
      for (let i = 0; i < 3; i++) servers[0].run({ insert: 't', documents: [{}] }, { database: 'app' }).catch(() => undefined);
    },
  },
  {
    name: 'mongodb-majority-dead',
    situation: 'two of three members are killed',
    expected: pages('quorum-lost', 'no-quorum'),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      await Promise.all([servers[1].kill(), servers[2].kill()]);
    },
  },
  {
    name: 'mongodb-arbiter-majority-writes',
    situation: 'the secondary beside an arbiter is killed, and the default write concern is majority',
    expected: pages('cannot-write', 'cannot-write', { says: /1 of the 2 voters with data/ }),
    async run(stage) {
      const servers = await replicaSet(stage, ARBITER);
      await servers[0].run({ setDefaultRWConcern: 1, defaultWriteConcern: { w: 'majority' } });
      await watch(stage, servers);
      await servers[1].kill();
    },
  },
  {
    name: 'mongodb-primary-locked',
    situation: 'a backup leaves fsyncLock on the primary',
    expected: pages('cannot-write', 'cannot-write', { says: /fsyncLock/ }),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      await servers[0].run({ fsync: 1, lock: true });
    },
  },
  {
    name: 'mongodb-secondaries-locked',
    situation: 'both secondaries answer, but apply nothing',
    expected: pages('cannot-write', 'cannot-write', { says: /no majority acknowledges/, needsHistory: true }),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      for (const secondary of servers.slice(1)) await secondary.run({ fsync: 1, lock: true });
      servers[0].keepWriting();
    },
  },
  {
    name: 'mongodb-secondary-recovering',
    situation: 'a secondary is left in maintenance mode',
    expected: ticket('replica-detached', 'replica-detached', { says: /RECOVERING/ }),
    async run(stage) {
      const servers = await replicaSet(stage);
      await watch(stage, servers);
      await servers[1].run({ replSetMaintenance: true });
    },
  },
  {
    name: 'mongodb-missing-role',
    situation: "the watcher's user has no role",
    expected: ticket('watcher-problem', 'watcher-problem', { says: /clusterMonitor/ }),
    run: async (stage) => await watch(stage, await replicaSet(stage), { user: 'guest' }),
  },
];

const oddities: readonly DrillRow[] = [
  {
    name: 'mongodb-idle-with-arbiter',
    situation: 'an idle replica set with an arbiter, which has no users',
    expected: quiet(),
    run: async (stage) => await watch(stage, await replicaSet(stage, ARBITER)),
  },
  {
    name: 'mongodb-step-down',
    situation: 'the primary steps down under a canary, beside a hidden member that is delayed',
    expected: quiet(),
    async run(stage) {
      const servers = await replicaSet(stage, { hidden: true, priority: 0 });
      // It must have the watcher's user before its delay begins.
      await servers[0].run({ insert: 't', documents: [{}], writeConcern: { w: 3 } }, { database: 'app' });
      const { config } = await servers[0].run({ replSetGetConfig: 1 });
      config.members[2].secondaryDelaySecs = 3600;
      await servers[0].run({ replSetReconfig: { ...config, version: config.version + 1 } });
      await watch(stage, servers, { canary: true });
      await stage.until('the canary writes', async () => /canary_writes_total\{.*outcome="ok"/.test(await stage.metrics()));
      await servers[0].run({ replSetStepDown: 60 });
    },
  },
];

export const mongodbDrills: SystemDrills = {
  system: 'MongoDB',
  missing: () => (condaBinary('mongodb') === null ? ['mongodb'] : []),
  rows: [...failures, ...oddities],
};
