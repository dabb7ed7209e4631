/** Faults of real clusters that `lightcone watch` must name. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { sqlSession } from '../../src/events/testing.ts';
import { canaryClient } from '../../src/systems/index.ts';
import { cutOff } from '../../src/systems/testing.ts';
import type { Drill } from './drill.ts';
import { type Scene, troubleDrill } from './trouble-drill.ts';

const CALL_MS = 1000;

/** What the canary has written, as this server of Redis shows it. */
async function canaryAt({ address }: Scene, node: string): Promise<number> {
  const client = canaryClient('redis', { host: '127.0.0.1', port: Number(new URL(address(node)).port) }, CALL_MS);
  try {
    return Number((await client.invoke({ f: 'read' })).value ?? 0);
  } finally {
    await client.close();
  }
}

/** The member that takes itself for the leader, once there is one. */
async function leaderOf({ run, until }: Scene, besides = ''): Promise<string> {
  let leader = '';
  await until(async () => {
    for (const node of run.nodes)
      if (node !== besides && (await run.system.beliefs(node)).some(({ kind, value }) => kind === 'role' && value === 'leader'))
        leader = node;
    return leader !== '';
  });
  return leader;
}

const WORD = 'truth';

export const troubleDrills: { readonly [name: string]: Drill } = {
  'redis-lost-writes': troubleDrill({
    about: 'a primary of Redis acknowledges writes that no replica gets, and is killed',
    withinMs: 10_000,
    system: 'redis-sentinel',
    cluster: { canary: true },
    finds: 'lost-write',
    async prepare(scene) {
      await cutOff(scene.run, 'n1', scene.run.nodes);
      // A write during the cut may have reached one replica. The next reaches none, and the one after shows that it was acknowledged.
      for (let writes = 0; writes < 2; writes++) {
        const before = await canaryAt(scene, 'n1');
        await scene.until(async () => (await canaryAt(scene, 'n1')) > before);
      }
    },
    fault: ({ run }) => run.processes.kill('n1'),
  }),
  'etcd-minority': troubleDrill({
    about: 'two of three members of etcd are paused: the one that is left can decide nothing',
    withinMs: 6000,
    system: 'etcd',
    finds: 'quorum-lost',
    async fault({ run }) {
      for (const node of ['n1', 'n2']) run.processes.pause(node);
    },
  }),
  'etcd-one-way-cut': troubleDrill({
    about: 'what one member of etcd sends to another is lost, and nothing in the other direction',
    withinMs: 30_000,
    system: 'etcd',
    finds: 'partition',
    fault: ({ run }) => run.links.set('n1', 'n2', { cut: true }),
  }),
  'etcd-altered-data': troubleDrill({
    about: 'a word in the data file of one member of etcd is changed',
    withinMs: 10_000,
    system: 'etcd',
    cluster: { compareEveryMs: 1000 },
    finds: 'contradiction',
    async prepare({ run }) {
      const client = await run.system.client({ node: 'n1', name: 'writer', workload: 'register', timeoutMs: CALL_MS });
      await client.invoke({ f: 'write', key: 'word', value: WORD });
      await client.close();
      // A member that stops in good order has everything in this file.
      await run.processes.stop('n3', CALL_MS);
      const file = join(run.directory, 'n3', 'data', 'member', 'snap', 'db');
      writeFileSync(file, readFileSync(file, 'latin1').replaceAll(WORD, 'error'), 'latin1');
    },
    fault: ({ run }) => run.system.startNode('n3'),
  }),
  'etcd-flapping-leader': troubleDrill({
    about: 'whichever member of etcd leads is paused, until another one leads, four times',
    withinMs: 30_000,
    system: 'etcd',
    finds: 'agreement-fails',
    async fault(scene) {
      for (let times = 0; times < 4; times++) {
        const leader = await leaderOf(scene);
        scene.run.processes.pause(leader);
        await leaderOf(scene, leader);
        // Longer than from one look to the next.
        await sleep(2 * CALL_MS);
        scene.run.processes.resume(leader);
        await sleep(CALL_MS);
      }
    },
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
