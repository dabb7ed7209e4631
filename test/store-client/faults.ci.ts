/** The client against etcd processes that are frozen, cut off, full or restored. */
import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import type { Store } from '../../src/api/store.ts';
import { ownEtcd } from '../support/own-etcd.ts';
import { take } from './contract-keys.ts';
import { config, etcdctl, kill, lacksEtcd, Scope } from './servers.ts';

const scope = new Scope();
afterEach(() => scope.end());

describe.skipIf(lacksEtcd)('the client under faults of etcd (needs etcd and etcdctl)', () => {
  it('a watch survives a frozen member; without a quorum only local reads are answered, and writes certainly fail', async () => {
    const cluster = await ownEtcd(scope.folder());
    scope.defer(() => cluster.end());
    const endpoints = cluster.addresses.split(',');
    const [first, second] = cluster.processes as [ChildProcess, ChildProcess];
    const store = scope.client(endpoints, { probeTimeoutMs: 1000 });
    await config({ endpoints }, 'set', 'k', '0');
    const changes = await store.watch('k');
    await config({ endpoints }, 'set', 'k', '1');
    expect(await take(changes, 1)).toEqual(['put k 1']);
    first.kill('SIGSTOP');
    expect((await config({ endpoints }, 'set', 'k', '2', '--timeout', '60s')).code).toBe(0);
    expect(await take(changes, 1)).toEqual(['put k 2']);

    const last = scope.client(endpoints.slice(2), { timeoutMs: 1500 });
    await expect.poll(() => last.get('k').catch(() => null)).toMatchObject({ value: '2' });
    await kill(second);
    await expect.poll(() => last.get('k').catch((error) => error.message)).toContain('no leader');
    // An attempt that is still under way at the time-out is uncertain. The watch below shows that none was applied.
    await expect.poll(() => last.put('k', '3').catch((error) => error)).toMatchObject({ code: 'LC_UNAVAILABLE', definite: true });
    const local = await last.get('k', { consistency: 'local', maxAgeMs: 600_000 });
    expect([local.value, local.consistency, local.ageMs > 1500]).toEqual(['2', 'local', true]);
    await expect(last.get('k', { consistency: 'local', maxAgeMs: 1500 })).rejects.toMatchObject({ code: 'LC_UNAVAILABLE' });
    first.kill('SIGCONT');
    await config({ endpoints }, 'set', 'k', '4', '--timeout', '60s');
    expect(await take(changes, 1)).toEqual(['put k 4']);
  });

  it.each([
    ['a lower revision', 0],
    ['another history', 5],
  ])('a watch reports a restore that keeps the cluster id and has %s', async (_what, writes) => {
    const folder = scope.folder();
    const peerUrl = 'http://127.0.0.1:1';
    const original = await scope.etcd({ peerUrl });
    const file = join(folder, 'backup');
    await scope.client(original.endpoints).put('k', 'saved');
    await config(original, 'backup', file);
    const proxy = await scope.proxy(original);
    const store = scope.client(proxy.endpoints);
    const changes = await store.watch('k');
    const { session } = await store.put('k', 'lost');
    await take(changes, 1);
    const dataDir = join(folder, 'restored');
    const member = [`--initial-cluster=default=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    await etcdctl(original, 'snapshot', 'restore', file, `--data-dir=${dataDir}`, ...member);
    const restored = await scope.etcd({ peerUrl, dataDir });
    const other: Store = scope.client(restored.endpoints);
    const now = await other.get('k');
    expect([now.value, now.session.split('.')[0]]).toEqual(['saved', session.split('.')[0]]);
    for (let i = 0; i < writes; i++) await other.put('k', 'new');
    proxy.target = restored.endpoints[0] as string;
    proxy.cut();
    await expect(changes.next()).rejects.toMatchObject({ code: 'LC_REPLACED' });
  });

  it('a write to a full store is not reported as certainly failed', async () => {
    const store = scope.client((await scope.etcd({ flags: ['--quota-backend-bytes=100000'] })).endpoints);
    const error = await store.put('k', new Uint8Array(200_000)).catch((thrown) => thrown);
    expect([error.code, error.message]).toEqual(['LC_UNCERTAIN', expect.stringContaining('database space exceeded')]);
  });
});
