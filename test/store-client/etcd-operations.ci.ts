/** The client behind etcd's proxy, and on an etcd that is restored under it. */
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { etcdBinary } from '../support/own-etcd.ts';
import { etcdctl, lacksEtcd, Scope } from './servers.ts';

const scope = new Scope();
afterEach(() => scope.end());

describe.skipIf(lacksEtcd)('the client (needs etcd and etcdctl)', () => {
  it('renews locks and leases through etcd grpc-proxy', async () => {
    const etcd = await scope.etcd();
    const ports = loopbackPorts();
    scope.defer(() => ports.close());
    const address = `127.0.0.1:${await ports.take()}`;
    const flags = [`--endpoints=${etcd.endpoints}`, `--listen-addr=${address}`, `--data-dir=${scope.folder()}`];
    scope.spawn(etcdBinary as string, ['grpc-proxy', 'start', ...flags]);
    const store = scope.client(address);
    await store.get('ready');
    const held = await Promise.all([store.lock('a', { ttlMs: 6000 }), store.lock('b', { ttlMs: 6000 }), store.lease({ ttlMs: 6000 })]);
    // A lease that nobody renews, granted later, shows when the time to live has passed.
    const clock = /lease (\w+)/.exec(await etcdctl(etcd, 'lease', 'grant', '6'))?.[1] as string;
    await etcdctl(etcd, 'put', 'clock', '', `--lease=${clock}`);
    await expect.poll(async () => (await store.get('clock')).entry, { timeout: 60_000, interval: 200 }).toBeUndefined();
    expect(held.map(({ signal }) => signal.reason)).toEqual([undefined, undefined, undefined]);
  });

  it('logs in again after a restore', async () => {
    const [folder, flags] = [scope.folder(), ['--bcrypt-cost=4']];
    const first = await scope.etcd({ flags });
    const proxy = await scope.proxy(first);
    await etcdctl(first, 'user', 'add', 'root:secret');
    const writer = scope.client(first.endpoints);
    await Promise.all(Array.from({ length: 300 }, (_, at) => writer.put('k', String(at))));
    await etcdctl(first, 'snapshot', 'save', join(folder, 'before-logins'));
    await etcdctl(first, 'snapshot', 'restore', join(folder, 'before-logins'), `--data-dir=${join(folder, 'restored')}`);
    const second = await scope.etcd({ flags, dataDir: join(folder, 'restored') });
    for (const server of [first, second]) await etcdctl(server, 'auth', 'enable');
    const store = scope.client(proxy.endpoints, { user: 'root', password: 'secret', timeoutMs: 20_000, probeTimeoutMs: 20_000 });
    await store.get('k');
    const connections = proxy.connections;
    proxy.target = second.endpoints[0] as string;
    proxy.cut();
    await store.get('k');
    await store.put('k', 'restored');
    expect(proxy.connections).toBe(connections + 1);
    expect(await etcdctl(second, '--user=root:secret', 'get', 'k')).toBe('k\nrestored\n');
  });
});
