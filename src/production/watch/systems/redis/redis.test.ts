import { expect, it } from 'vitest';
import { redisServersAt } from '../../../../clusters/adapters/index.ts';
import { findTruth } from '../../graph/one-truth.ts';
import { ClusterShards, clusterNodesOf } from './cluster.ts';
import { type Fields, writabilityOf } from './commit.ts';
import type { Reading } from './reader.ts';
import { replicationView } from './replication.ts';
import { sentinelView, withSentinels } from './sentinel.ts';
import { storedOf } from './stored.ts';
import { redisWords } from './words.ts';

const full = { maxmemory: '100', used_memory: '120', db0: 'keys=3,expires=0' };
const failedSave = { rdb_last_bgsave_status: 'err' };

it.each<[string, Fields, Fields, string]>([
  ['full, and may evict any key', { ...full, maxmemory_policy: 'allkeys-lru' }, {}, 'yes'],
  ['full, and no key expires', { ...full, maxmemory_policy: 'volatile-lru' }, {}, 'no'],
  ['full only by buffers that do not count', { ...full, maxmemory_policy: 'noeviction', mem_not_counted_for_evict: '30' }, {}, 'yes'],
  ['has refused writes since the last look', { errorstat_OOM: 'count=2' }, {}, 'no'],
  ['a failed save that stops nothing', failedSave, { 'stop-writes-on-bgsave-error': 'no', save: '60 1' }, 'yes'],
  ['a failed save, and hidden settings', failedSave, {}, 'unknown'],
  ['enough replicas', { min_slaves_good_slaves: '1' }, { 'min-slaves-to-write': '1' }, 'yes'],
  ['a hidden number of replicas', { min_slaves_good_slaves: '1' }, {}, 'unknown'],
])('whether a primary commits: %s', async (_, info, settings, can) => {
  const { commit, access } = await writabilityOf(info, {}, async (name) => settings[name] ?? null, 'watcher');
  expect([commit?.can, access?.[0]?.grant]).toEqual([can, can === 'unknown' ? 'ACL SETUSER watcher +config|get' : undefined]);
});

const viewOf = (reading: Reading) => replicationView(reading, new Map([['b:1', 'a:1']]), new Set());

it('a replica that reconnected behind the point of a promotion is on the same history', () => {
  const ids = { master_replid: 'new', master_replid2: 'old', master_repl_offset: '900', slave_repl_offset: '900' };
  const reading = (node: string, info: Fields): Reading => ({ node, clock: {}, isEmpty: false, info: { ...ids, run_id: node, ...info } });
  const primary = reading('a:1', { role: 'master', second_repl_offset: '500' });
  const replica = reading('b:1', { role: 'slave', second_repl_offset: '400', master_link_status: 'up' });
  expect(findTruth([primary, replica].map(viewOf), redisWords).state).toBe('one-truth');
});

it.each([
  ['disjoint slots', '0-99', '100-16383', 'one-truth'],
  ['a slot that changes hands', '0-100', '100-16383 [7-<-a]', 'one-truth'],
  ['the same slots', '0-16383', '0-16383', 'fail-over'],
])('two primaries of a Redis Cluster with %s', (_, first, second, state) => {
  const readings = [first, second].map((slots, i): Reading => {
    const nodes = clusterNodesOf(`id${i} n${i}:1@2,host myself,master - 0 0 ${i + 1} connected ${slots}\n`);
    const cluster = { nodes, info: { cluster_state: 'ok', cluster_slots_assigned: '16384' } };
    return { node: `n${i}:1`, clock: {}, isEmpty: false, info: { role: 'master', run_id: `${i}`, master_replid: `${i}` }, cluster };
  });
  expect(findTruth(new ClusterShards().judge(readings.map(viewOf), readings).views, redisWords).state).toBe(state);
});

it("a refused login at the only Sentinel is the watcher's problem", () => {
  const refused = { node: 's:1', silence: 'refuses this user and password', cause: 'watcher', membership: 'monitor' } as const;
  expect(findTruth(withSentinels([refused], []), redisWords).state).toBe('watcher-problem');
});

it('a Sentinel has its own port, password and name of a primary', () => {
  expect(redisServersAt(['redis-sentinel://me@s/shop', 'redis://r'], { password: 'a', sentinelPassword: 'b' })).toMatchObject([
    { node: 's:26379', user: 'me', password: 'b', service: 'shop' },
    { node: 'r:6379', password: 'a' },
  ]);
});

const readingOf = (node: string, info: Fields): Reading => ({
  node,
  clock: {},
  isEmpty: false,
  info: { run_id: node, master_replid: 'x', ...info },
});
const pairWith = (primary: Fields, replica: Fields = {}) =>
  [readingOf('a:1', { role: 'master', ...primary }), readingOf('b:1', { role: 'slave', master_link_status: 'up', ...replica })].map(viewOf);

it.each<[string, Fields, Fields, string]>([
  ['a primary at maxclients', { maxclients: '20', connected_clients: '19', connected_slaves: '1' }, {}, 'cannot-write'],
  ['a primary below maxclients', { maxclients: '20', connected_clients: '18', connected_slaves: '1' }, {}, 'one-truth'],
  ['a replica at maxclients', {}, { maxclients: '20', connected_clients: '20' }, 'degraded'],
  ['a writable replica', {}, { slave_read_only: '0' }, 'degraded'],
])('%s', (_, primary, replica, state) => {
  expect(findTruth(pairWith(primary, replica), redisWords).state).toBe(state);
});

it.each([
  ['name the primary', ['a master', 'a master'], 'one-truth'],
  ['all name a replica', ['b master', 'b master'], 'cannot-write'],
  ['all name a dead server', ['z s_down,master', 'z s_down,master'], 'cannot-write'],
  ['differ', ['a master', 'b master'], 'disagreement'],
  ['are in a fail-over', ['b master,failover_in_progress'], 'one-truth'],
  ['hold a running primary to be down', ['a s_down,o_down,master', 'a s_down,o_down,master'], 'degraded'],
])('Sentinels that %s', (_, beliefs, state) => {
  const servers = pairWith({});
  const services = beliefs.map((belief) => ({
    primary: { ip: belief.slice(0, 1), port: '1', flags: belief.slice(2) },
    replicas: [],
    hasQuorum: true,
  }));
  const sentinels = services.map((service, i) => sentinelView(readingOf(`s${i}:1`, {}), service, servers, services));
  expect(findTruth(withSentinels([...servers, ...sentinels], services), redisWords).state).toBe(state);
});

it.each([
  ['was removed, or is new', '', 'one-truth'],
  ['has forgotten slots that the others still send to it', 'id0 n0:1@2 master - 0 0 1 connected 16383', 'cannot-write'],
])('a node of a Redis Cluster without slots that %s', (_, gossip, state) => {
  const node = (i: number, lines: string, info: Fields): Reading => ({
    ...readingOf(`n${i}:1`, { role: 'master' }),
    cluster: { nodes: clusterNodesOf(`id${i} n${i}:1@2 myself,master - 0 0 ${i + 1} connected${lines}\n`), info },
  });
  const readings = [
    node(0, '', { cluster_state: 'fail', cluster_slots_assigned: '0' }),
    node(1, ` 0-16382\n${gossip}`, { cluster_state: 'ok', cluster_slots_assigned: '16384' }),
  ];
  expect(findTruth(new ClusterShards().judge(readings.map(viewOf), readings).views, redisWords).state).toBe(state);
});

it('an append-only file has the same size before and after the first restart', () => {
  const sizeOf = (aof_current_size: string, aof_base_size: string) =>
    storedOf({ aof_enabled: '1', aof_rewrites: '0', aof_current_size, aof_base_size }, null, undefined).logBytes;
  expect([sizeOf('50', '0'), sizeOf('139', '89'), sizeOf('149', '99')]).toEqual([50, 50, 149]);
});

it.each<[readonly Fields[], string | null]>([
  [[{}], null],
  [[{ flags: 'slave,s_down' }, {}], null],
  [[], 'knows no replica'],
  [[{ flags: 'slave,disconnected' }], 'out of its reach'],
  [[{ 'last-ok-ping-reply': '6000' }], 'out of its reach'],
  [[{ 'slave-priority': '0' }], 'replica-priority 0'],
  [[{ 'info-refresh': '31000' }], 'does not answer its INFO'],
  [[{ 'master-link-down-time': '11000' }], 'detached for too long'],
])('a Sentinel with the replicas %j reports: %s', (fields, reason) => {
  const primary = { ip: 'a', port: '1', 'num-slaves': String(fields.length), 'down-after-milliseconds': '1000' };
  const service = { primary, replicas: fields.map((own) => ({ ip: 'b', port: '1', ...own })), hasQuorum: true };
  const { faults } = sentinelView(readingOf('s:1', {}), service, pairWith({}), [service]);
  expect(faults).toEqual(reason === null ? [] : [{ state: 'degraded', reason: expect.stringContaining(reason) }]);
});
