/** Faults of real clusters that `lightcone watch` must name. */
import { setTimeout as sleep } from 'node:timers/promises';
import { cutOff } from '../../src/clusters/adapters/testing.ts';
import { sqlSession } from '../../src/libraries/event-store/testing.ts';
import type { Drill } from './drill.ts';
import { type Scene, troubleDrill } from './trouble-drill.ts';

const CALL_MS = 1000;

/** The member that takes itself for the leader, once there is one. */
async function leaderOf({ run, until }: Scene): Promise<string> {
  let leader = '';
  await until(async () => {
    for (const node of run.nodes)
      if ((await run.system.beliefs(node)).some(({ kind, value }) => kind === 'role' && value === 'leader')) leader = node;
    return leader !== '';
  });
  return leader;
}

export const troubleDrills: { readonly [name: string]: Drill } = {
  'etcd-one-way-cut': troubleDrill({
    about: 'what one member of etcd sends to another is lost, and nothing in the other direction',
    withinMs: 30_000,
    system: 'etcd',
    finds: 'partition',
    fault: ({ run }) => run.links.set('n1', 'n2', { cut: true }),
  }),
  'postgres-paused-replica': troubleDrill({
    about: 'a standby of PostgreSQL replays nothing for 15 s',
    withinMs: 14_000,
    system: 'postgres',
    cluster: { canary: true },
    finds: 'stale-information',
    async fault({ address }) {
      const standby = await sqlSession(`${address('n2')}/postgres`);
      await standby.query('SELECT pg_wal_replay_pause()');
      await sleep(15 * CALL_MS);
      await standby.query('SELECT pg_wal_replay_resume()');
      await standby.close();
    },
  }),
  'zookeeper-stale-reads': troubleDrill({
    about: 'a follower of ZooKeeper that is cut off, and may be for 30 s, goes on answering reads',
    withinMs: 14_000,
    system: 'zookeeper',
    settings: { syncLimit: 60 },
    cluster: { canary: true },
    finds: 'stale-information',
    async fault(scene) {
      const leader = await leaderOf(scene);
      const [follower = ''] = scene.run.nodes.filter((node) => node !== leader);
      await cutOff(scene.run, follower, scene.run.nodes);
    },
  }),
};
