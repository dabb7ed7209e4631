/** `lightcone watch` on real servers at which an interrupted `lightcone recover` has left a fence or a pause. */
import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import {
  FENCE_MEMBER,
  FENCE_REPLICAS,
  FENCE_STANDBY,
  PAUSE_KEY,
  PAUSE_SYNCS,
  recoveryLeftovers,
  replicationGraph,
  watchedSystem,
} from '../../src/production/watch/index.ts';
import { EtcdServer } from '../../tools/drills/table/etcd-servers.ts';
import { HOST, leader, missingForPatroni, request } from '../../tools/drills/table/patroni-servers.ts';
import { PASSWORD, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { missingFor } from '../../tools/drills/table/programs.ts';
import { RedisServer, redisProgram, SENTINEL_PASSWORD } from '../../tools/drills/table/redis-servers.ts';
import { hasPostgres } from '../support/own-postgres.ts';
import { stageOfTest } from '../support/split-postgres.ts';
import { verdictOf, watcherOf } from '../support/watched-servers.ts';

const PATIENCE = { timeout: 60_000 };

function watching(...addresses: readonly string[]) {
  const environment = { PGPASSWORD: PASSWORD };
  const watcher = watcherOf(addresses, environment);
  const leftovers = async () => {
    const { look, close } = watchedSystem(addresses).asking(addresses, { environment });
    return recoveryLeftovers(replicationGraph(await look(30_000).finally(close)));
  };
  return { verdict: () => expect.poll(() => verdictOf(watcher), PATIENCE), leftovers };
}

/** The commands that a sentence gives to someone without the recovery's folder. */
const commandsIn = (sentence = ''): readonly string[] =>
  [...sentence.slice(sentence.indexOf('Without its folder')).matchAll(/`([^`]+)`/g)].map(([, command]) => command as string);

describe.skipIf(redisProgram === null)('Redis (needs its server: npx lightcone doctor)', () => {
  async function withSentinel() {
    const primary = await RedisServer.primary(stageOfTest());
    const replica = await primary.replica();
    const sentinel = await primary.sentinel();
    const servers = [primary, replica].map(({ port }) => `redis://127.0.0.1:${port}`);
    return { replica, sentinel, ...watching(...servers, `redis-sentinel://:${SENTINEL_PASSWORD}@127.0.0.1:${sentinel.port}/shop`) };
  }

  it('a paused Sentinel is degraded, and the printed command lets it fail over again', async () => {
    const { replica, sentinel, verdict, leftovers } = await withSentinel();
    await sentinel.call('SENTINEL SET shop parallel-syncs 1000000');
    await verdict().toMatch(/^one-truth/);
    await sentinel.call(`SENTINEL SET shop rename-command SLAVEOF PAUSED parallel-syncs ${PAUSE_SYNCS + 2}`);
    await verdict().toMatch(/^degraded: \S+ is a Sentinel that cannot fail over, .* paused by `lightcone recover`.* same command again/);
    for (const command of commandsIn((await leftovers())[0])) await sentinel.call(command);
    await verdict().toMatch(/^one-truth/);
    expect(String(await sentinel.call('SENTINEL MASTER shop'))).toMatch(/parallel-syncs,2\b/);
    await sentinel.call('SENTINEL FAILOVER shop');
    await expect.poll(async () => (await replica.info()).role, PATIENCE).toBe('master');
  }, 120_000);

  it("a fenced replica is degraded beside its other faults, and an operator's min-replicas-to-write is not", async () => {
    const { replica, verdict, leftovers } = await withSentinel();
    await replica.call('CONFIG SET min-replicas-to-write 1');
    await verdict().toMatch(/^one-truth/);
    await replica.call(`CONFIG SET min-replicas-to-write ${FENCE_REPLICAS} replica-read-only no`);
    await verdict().toMatch(/^degraded: \S+ is fenced by `lightcone recover`.* accepts writes.* Sentinel that may be paused/);
    for (const command of [...commandsIn((await leftovers())[0]), 'CONFIG SET replica-read-only yes']) await replica.call(command);
    await verdict().toMatch(/^one-truth/);
  }, 120_000);

  it('a replica that hides its min-replicas-to-write is degraded, but not called fenced', async () => {
    const rights = 'user watcher on >example +info';
    const primary = await RedisServer.primary(stageOfTest(), rights);
    const replica = await primary.replica(rights, `min-replicas-to-write ${FENCE_REPLICAS}`);
    const { verdict, leftovers } = watching(...[primary, replica].map(({ port }) => `redis://watcher:example@127.0.0.1:${port}`));
    await verdict().toMatch(/^degraded: .*after a failover \(ACL SETUSER watcher \+config\|get\)/);
    expect(await leftovers()).toEqual([]);
  }, 120_000);
});

it.skipIf(!hasPostgres)('a fenced PostgreSQL standby is degraded until the printed statements are run', { timeout: 120_000 }, async () => {
  const primary = await PostgresServer.primary(stageOfTest());
  const standby = await primary.standby();
  const { verdict, leftovers } = watching(primary.address(), standby.address());
  await standby.set('synchronous_standby_names', 'other');
  await verdict().toMatch(/^one-truth/);
  await standby.set('synchronous_standby_names', FENCE_STANDBY);
  await verdict().toMatch(/^degraded: \S+ is fenced by `lightcone recover`/);
  await standby.sql(...commandsIn((await leftovers())[0]).flatMap((statements) => statements.split('; ')));
  await verdict().toMatch(/^one-truth/);
});

it.skipIf(missingFor('etcd').length > 0)('the fence of etcd is named with the command that ends it', { timeout: 120_000 }, async () => {
  const etcd = await EtcdServer.create(stageOfTest());
  await etcd.start([etcd]);
  await etcd.takesWrites();
  const { verdict, leftovers } = watching(etcd.url);
  const body = JSON.stringify({ action: 'ACTIVATE', memberID: FENCE_MEMBER, alarm: 'CORRUPT' });
  await fetch(`${etcd.url}/v3/maintenance/alarm`, { method: 'POST', body });
  await verdict().toMatch(/^cannot-write: .*is fenced/);
  execFileSync('sh', ['-c', commandsIn((await leftovers())[0]).join()]);
  await verdict().toMatch(/^one-truth/);
});

it.skipIf(missingForPatroni().length > 0)("a recovery's pause of Patroni is told from an operator's", { timeout: 180_000 }, async () => {
  const [primary] = await leader(stageOfTest());
  const { verdict, leftovers } = watching(`patroni://${HOST}:${primary.api}`);
  await request(primary, '/config', { pause: true });
  await verdict().toMatch(/^degraded: .*Patroni is paused \(patronictl resume\)/);
  expect(await leftovers()).toEqual([]);
  await request(primary, '/config', { [PAUSE_KEY]: JSON.stringify({ pause: null, [PAUSE_KEY]: null }) });
  await verdict().toMatch(/^degraded: .*Patroni is paused by `lightcone recover`/);
  execFileSync('sh', ['-c', commandsIn((await leftovers())[0]).join()], { stdio: 'ignore' });
  await verdict().toMatch(/^one-truth/);
});
