/** The drills of etcd. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdServer, etcdProgram, leaderAmong, PASSWORD } from './etcd-servers.ts';
import { type DrillRow, pages, quiet, type SystemDrills, ticket } from './row.ts';
import type { Stage, WatchOptions } from './stage.ts';

const startsUnhealthy = true;
const compareEveryMs = 1000;
/** Longer than the interval between two looks. */
const SEEN_MS = 2000;

const watch = (stage: Stage, members: readonly EtcdServer[], cluster: object = {}, options: WatchOptions = {}): Promise<void> =>
  stage.watch({ servers: members.map(({ url }) => url), ...cluster }, options);

const watchAs = (stage: Stage, members: readonly EtcdServer[], cluster: object, options: WatchOptions = {}): Promise<void> =>
  watch(stage, members, cluster, { environment: { ETCDCTL_USER: `watcher:${PASSWORD}` }, ...options });

const failures: readonly DrillRow[] = [
  {
    name: 'etcd-two-voters',
    situation: 'the cluster has only two voters',
    expected: ticket('degraded', 'degraded', { says: /Cannot fail over/ }),
    async run(stage) {
      const all = [await EtcdServer.create(stage), await EtcdServer.create(stage)] as const;
      await Promise.all(all.map((member) => member.start(all)));
      await all[0].takesWrites();
      await watch(stage, all, {}, { startsUnhealthy });
    },
  },
  {
    name: 'etcd-forced-cluster',
    situation: 'a member is restarted with `--force-new-cluster`, and the sides have different terms',
    expected: pages('split-brain', 'split-brain'),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      const [leader, forced] = all;
      const apart = ['--listen-peer-urls', `http://127.0.0.1:${await stage.ports.take()}`];
      for (const flags of [['--force-new-cluster', ...apart], apart]) {
        await forced.kill();
        await forced.start([forced], flags);
        await forced.takesWrites();
      }
      await leader.takesWrites();
      await watch(stage, all, {}, { startsUnhealthy });
    },
  },
  {
    name: 'etcd-new-identity',
    situation: 'a member loses its disk and starts a cluster of its own',
    expected: pages('several-clusters', 'several-clusters'),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await watch(stage, all);
      await all[1].wipe();
      await all[1].start([all[1]]);
    },
  },
  {
    name: 'etcd-comes-back-empty',
    situation: 'all members lose their disks, and start again with the same identity',
    expected: pages('lost-write', 'data-loss', { needsHistory: true }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await watch(stage, all);
      await Promise.all(all.map((member) => member.wipe()));
      await Promise.all(all.map((member) => member.start(all)));
    },
  },
  {
    name: 'etcd-restored-copy',
    situation: 'all members come back from older copies of their files, and another one leads',
    expected: pages('lost-write', 'data-loss', { needsHistory: true }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      for (const { name } of all) cpSync(stage.path(name), stage.path(`${name}.copy`), { recursive: true });
      await watch(stage, all);
      for (let key = 0; key < 20; key++) await all[0].put(`k${key}`, 'x');
      await sleep(SEEN_MS);
      await Promise.all(all.map((member) => member.wipe()));
      for (const { name } of all) cpSync(stage.path(`${name}.copy`), stage.path(name), { recursive: true });
      await Promise.all(all.slice(1).map((member) => member.start(all)));
      await leaderAmong(stage, all.slice(1));
      await all[0].start(all);
    },
  },
  {
    name: 'etcd-removed-members',
    situation: 'two of three members are removed, and are still configured',
    expected: ticket('server-silent', 'silence', { says: /not in the member list/ }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await watch(stage, all);
      for (const member of all.slice(1)) {
        const ID = await member.id();
        await stage.until('the member is removed', async () => (await all[0].call('cluster/member/remove', { ID })).header !== undefined);
      }
    },
  },
  {
    name: 'etcd-minority',
    situation: 'two of three voters freeze, and a learner still answers',
    expected: pages('quorum-lost', 'no-quorum', { says: /1 of 3/ }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await watch(stage, [...all, await all[0].addLearner(all)]);
      for (const { name } of all.slice(1)) stage.processes.pause(name);
    },
  },
  {
    name: 'etcd-no-space',
    situation: 'the database exceeds its quota',
    expected: pages('cannot-write', 'cannot-write', { says: /NOSPACE/ }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage, '--quota-backend-bytes', '500000');
      await watch(stage, all);
      const isRefused = (error: Error): boolean => error.message.includes('space exceeded');
      await stage.until('a write is refused', () => all[0].put('big', 'x'.repeat(100_000)).then(() => false, isRefused));
    },
  },
  {
    name: 'etcd-corrupt-alarm',
    situation: 'a CORRUPT alarm is raised for a follower',
    expected: pages('cannot-write', 'cannot-write', { says: /CORRUPT/ }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await watch(stage, all);
      await all[0].call('maintenance/alarm', { action: 'ACTIVATE', memberID: await all[1].id(), alarm: 'CORRUPT' });
    },
  },
  {
    name: 'etcd-altered-data',
    situation: "a word in one member's data file is changed, under constant writes",
    expected: pages('contradiction', 'contradiction'),
    inCi: true,
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      const [leader, altered] = all;
      await altered.put('word', 'truth');
      leader.keepWriting();
      await watch(stage, all, { compareEveryMs });
      await altered.stop();
      const file = stage.path(`${altered.name}/member/snap/db`);
      writeFileSync(file, readFileSync(file, 'latin1').replaceAll('truth', 'error'), 'latin1');
      await altered.start(all);
    },
  },
  {
    name: 'etcd-frozen-leader',
    situation: 'the leader freezes, and the others elect a new one',
    expected: ticket('server-silent', 'silence'),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await watch(stage, all);
      stage.processes.pause(all[0].name);
    },
  },
  {
    name: 'etcd-flapping-leader',
    situation: 'whichever member leads is paused, three times',
    expected: ticket('agreement-fails', 'degraded', { needsHistory: true }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await watch(stage, all);
      for (let times = 0, [leader] = all; times < 3; times++) {
        const paused = leader;
        stage.processes.pause(paused.name);
        leader = await leaderAmong(
          stage,
          all.filter((member) => member !== paused),
        );
        stage.processes.resume(paused.name);
        await sleep(SEEN_MS);
      }
    },
  },
  {
    name: 'etcd-hash-without-root',
    situation: 'data are to be compared, and the watcher lacks the role `root`',
    expected: ticket('watcher-problem', 'watcher-problem', { says: /grant-role \w+ root/ }),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await all[0].requireLogin();
      await watchAs(stage, all, { compareEveryMs }, { startsUnhealthy });
    },
  },
];

const oddities: readonly DrillRow[] = [
  {
    name: 'etcd-password',
    situation: 'a learner, a login with the least privileges, a canary, and a restart that loses tokens',
    expected: quiet(),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      const learner = await all[0].addLearner(all);
      await all[0].requireLogin();
      await all[0].allowStatus();
      await watchAs(stage, [...all, learner], { canary: true });
      await all[1].stop();
      await all[1].start(all);
    },
  },
  {
    name: 'etcd-busy-compaction',
    situation: 'data are compared under writes and compactions, and one member is not configured',
    expected: quiet('no alert', /Not watched: 127\.0\.0\.1:\d+\./),
    async run(stage) {
      const [leader, follower] = await EtcdServer.cluster(stage);
      leader.keepWriting(40);
      await watch(stage, [leader, follower], { compareEveryMs });
    },
  },
  {
    name: 'etcd-rolling-upgrade',
    situation: 'two members restart in turn while data are compared (with the program in `NEW_ETCD`, if that is set)',
    expected: quiet('no alert', /agree\.$/),
    async run(stage) {
      const all = await EtcdServer.cluster(stage);
      await all[0].call('kv/compaction', { revision: await all[0].put('last', 'x') });
      await watch(stage, all, { compareEveryMs });
      for (const member of [all[1], all[0]]) {
        await member.stop();
        await member.start(all, [], process.env.NEW_ETCD);
        await member.takesWrites();
      }
    },
  },
];

export const etcdDrills: SystemDrills = {
  system: 'etcd',
  missing: () => (etcdProgram === null ? ['etcd'] : []),
  rows: [...failures, ...oddities],
};
