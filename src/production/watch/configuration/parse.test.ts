import { expect, it } from 'vitest';
import { parseWatch } from './parse.ts';

const secrets = { environment: { WATCHER: 'hidden' }, textOf: (file: string) => `${file} hidden\n` };
const orders = (more = {}) => ({ watch: 1, clusters: { orders: { servers: ['postgres://10.0.0.1'], ...more } } });

it('fills in what is usual, and tells systems by their addresses', () => {
  const keys = { servers: ['http://10.0.0.1', 'http://10.0.0.2'] };
  const { everyMs, timeoutMs, clusters } = parseWatch({ watch: 1, timeoutMs: 300, clusters: { keys } }, 'w', secrets);
  expect([everyMs, timeoutMs, clusters.map(({ name, system }) => [name, system.name])]).toEqual([1000, 300, [['keys', 'etcd']]]);
  for (const where of [{ passwordFile: 'p' }, { passwordVariable: 'WATCHER' }])
    expect(parseWatch(orders(where), 'w', secrets).clusters).toHaveLength(1);
});

it('what the plan of a cluster says of writes is held against the canary', () => {
  const plan = { plan: 1, name: 'orders', nodes: { frankfurt: 1, virginia: 1, singapore: 1 }, clients: { frankfurt: 1 } };
  const planned = { ...secrets, textOf: () => JSON.stringify(plan) };
  const [cluster] = parseWatch(orders({ canary: true, plan: 'plan.yaml' }), 'w', planned).clusters;
  // A client in Frankfurt waits for a round trip to Virginia.
  expect(cluster?.plannedWriteMs).toBeGreaterThan(50);
  expect(() => parseWatch(orders({ plan: 'plan.yaml' }), 'w', planned)).toThrow('`clusters.orders.plan` needs `canary: true`');
});

it.each([
  [{}, 'w: `watch` is required'],
  [{ watch: 1, clusters: {} }, 'w: `clusters` must name one, not {}'],
  [orders({ servers: [] }), 'w: `clusters.orders.servers` must have at least 1 items, not []'],
  [orders({ password: 'x' }), 'w: `clusters.orders.password` does not exist; the fields here are servers, passwordFile, passwordVariable'],
  [orders({ servers: ['nats://10.0.0.1'], canary: true }), "`clusters.orders.clientServers`: a canary in NATS needs each server's address"],
  [orders({ compareEveryMs: 1000 }), 'only the data of etcd can be compared'],
  [orders({ clientServers: [] }), '`clusters.orders.clientServers` must be absent'],
  [orders({ tls: { plainMonitoring: true } }), '`clusters.orders.tls.plainMonitoring` must be false'],
  [orders({ passwordVariable: 'OTHER' }), 'w: `clusters.orders.passwordVariable` names OTHER, which is not set in the environment'],
  [
    orders({ passwordFile: 'a', passwordVariable: 'WATCHER' }),
    'w: `clusters.orders.passwordVariable` must be absent where there is a `passwordFile`, not "WATCHER"',
  ],
  [
    orders({ servers: ['http://10.0.0.1', 'postgres://10.0.0.2'] }),
    'w: `clusters.orders.servers`: address 2 is not one of etcd: write http://HOST:PORT',
  ],
])('%j is refused in one sentence', (value, sentence) => {
  expect(() => parseWatch(value, 'w', secrets)).toThrow(sentence);
});

it.each([
  [orders({ servers: 'postgres://me:hidden@10.0.0.1' }), 'clusters.orders.servers'],
  [orders({ servers: { 'postgres://me:hidden@10.0.0.1': 1 } }), 'clusters.orders.servers'],
  [{ other: [['postgres://me:hid/den@10.0.0.1']] }, 'other[0][0]'],
])('a password is refused and not repeated, wherever it stands: %#', (value, path) => {
  const advice = 'write it to a file, and name that as `passwordFile`';
  expect(() => parseWatch(value, 'w', secrets)).toThrow(`w: \`${path}\` holds an address with a password: ${advice}`);
});
