/** Clients with their default settings, while the leader of a real cluster is killed and frozen in turn. */
import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, it } from 'vitest';
import type { LightconeError } from '../../src/api/index.ts';
import type { Lock, Store } from '../../src/api/store.ts';
import { ownEtcd } from '../support/own-etcd.ts';
import { OwnStore } from '../support/own-store.ts';
import { aborted } from './contract-locks.ts';
import { config, etcdctl, lacksEtcd, Scope } from './servers.ts';

const scope = new Scope();
afterEach(() => scope.end());

const ROUNDS = 6;
const DEFAULTS = { timeoutMs: undefined, probeTimeoutMs: undefined };

interface Cluster {
  readonly endpoints: readonly string[];
  readonly processes: readonly ChildProcess[];
  restart(member: number): Promise<void>;
}

async function startCluster(name: string): Promise<Cluster> {
  if (name === 'etcd') {
    const etcd = await ownEtcd(scope.folder());
    scope.defer(() => etcd.end());
    return { ...etcd, endpoints: etcd.addresses.split(',') };
  }
  const own = await OwnStore.start(scope.folder());
  scope.defer(() => own.end());
  return { endpoints: own.endpoints, processes: own.processes, restart: (at) => own.kill(at).then(() => own.startMember(at)) };
}

async function leaderOf(cluster: Cluster): Promise<number> {
  for (;;) {
    const lines = (await etcdctl(cluster, 'endpoint', 'status').catch(() => '')).split('\n');
    const leader = lines.findIndex((line) => line.split(', ')[4] === 'true');
    if (leader >= 0) return leader;
  }
}

/** Puts keys of its own until the signal aborts, and notes what it was told of each. */
async function write(store: Store, name: string, told: Map<string, string>, signal: AbortSignal): Promise<void> {
  for (let i = 0; !signal.aborted; i++) {
    const key = `log/${name}/${i}`;
    told.set(
      key,
      await store.put(key, '').then(
        () => 'written',
        (error: LightconeError) => (error.definite ? 'failed' : 'uncertain'),
      ),
    );
    await sleep(10);
  }
}

it.skipIf(lacksEtcd).each(['lightcone', 'etcd'])('on %s: one holder, no write twice, no gap in a watch (needs etcd)', async (name) => {
  const cluster = await startCluster(name);
  const { endpoints } = cluster;
  const clients = endpoints.map((_, i) => scope.client([...endpoints.slice(i), ...endpoints.slice(0, i)], DEFAULTS));
  const stop = new AbortController();
  scope.defer(() => stop.abort());
  const [told, terms, overlaps] = [new Map<string, string>(), [] as Lock[], [] as number[]];
  const work = async (lock: Lock): Promise<void> => {
    if (terms.some(({ signal, token }) => !signal.aborted || token >= lock.token)) overlaps.push(lock.token);
    terms.push(lock);
    await aborted(lock.signal);
  };
  const seen = clients.map(() => [] as string[]);
  for (const [i, client] of clients.entries()) {
    const changes = await client.watch('log/', { prefix: true });
    void (async () => {
      for await (const { key } of changes) seen[i]?.push(key);
    })();
    void client.lead('job', work);
  }
  const writers = clients.map((client, i) => write(client, String(i), told, stop.signal));
  for (let round = 0; round < ROUNDS; round++) {
    await sleep(1000);
    const leader = await leaderOf(cluster);
    cluster.processes[leader]?.kill(round % 2 === 0 ? 'SIGKILL' : 'SIGSTOP');
    expect(await config(cluster, 'set', `round/${round}`, 'x')).toMatchObject({ code: 0 });
    await sleep(2000);
    if (round % 2 === 0) await cluster.restart(leader);
    else cluster.processes[leader]?.kill('SIGCONT');
  }
  stop.abort();
  await Promise.all(writers);
  const entries = [...(await scope.client(endpoints).list('log/')).entries].sort((a, b) => a.modRevision - b.modRevision);
  const stored = new Set(entries.map(({ key }) => key));
  expect(entries.filter(({ version }) => version !== 1)).toEqual([]);
  expect([...told].filter(([key, outcome]) => outcome !== 'uncertain' && stored.has(key) !== (outcome === 'written'))).toEqual([]);
  await expect.poll(() => seen).toEqual(clients.map(() => [...stored]));
  expect([overlaps, terms.length > 0, stored.size > 100]).toEqual([[], true, true]);
});
