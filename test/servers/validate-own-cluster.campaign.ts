/** The validator classes on real servers that the test runs itself and describes as a plain object, as a user would. */
import { mkdirSync } from 'node:fs';
import { Redis } from 'ioredis';
import { MongoClient } from 'mongodb';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { ConsensusTestFramework, DistributedKnowledgeValidator } from '../../src/api/validator/index.ts';
import { type ProxyLinks, proxyLinks } from '../../src/clusters/nemesis/index.ts';
import type { ClusterUnderTest } from '../../src/clusters/suites/index.ts';
import { condaBinary } from '../../tools/further-servers.ts';
import { binary, lacks, OwnServers } from '../support/own-servers.ts';

const nodes = ['a', 'b', 'c'];
const host = '127.0.0.1';

/** Servers whose traffic among each other goes through links that can be cut. */
function network() {
  const servers = new OwnServers();
  const opening: Promise<ProxyLinks> = proxyLinks({ processes: servers.processes });
  afterAll(() => servers.end().then(async () => (await opening).close()));
  const faults: Pick<ClusterUnderTest, 'partition' | 'heal'> = {
    async partition(groups) {
      for (const group of groups)
        for (const from of group) for (const to of nodes) if (!group.includes(to)) await (await opening).set(from, to, { cut: true });
    },
    heal: async () => (await opening).heal(),
  };
  const link = async (from: string, to: string, port: number) => (await (await opening).open({ from, to, target: { host, port } })).port;
  return { servers, faults, link };
}

async function verdictsOf(cluster: ClusterUnderTest): Promise<string[]> {
  const [validator, framework] = [new DistributedKnowledgeValidator(cluster), new ConsensusTestFramework(cluster)];
  const results = [
    await validator.testEventualConsistencyBounds({ consistencySlaMs: 5000 }),
    await validator.testSplitBrainPrevention([[1, 2]]),
    await validator.testLinearizabilityViolations(200),
    await framework.testSplitBrainPrevention({ durationSeconds: 8 }),
    await framework.testEventualConsistencyConvergence({ partitionDurationSeconds: 8 }),
  ];
  return results.map(({ verdict, reason }) => (verdict === 'UNKNOWN' ? `${verdict} ${reason}` : verdict));
}

describe.skipIf(lacks('etcd'))('three etcd members (needs etcd)', () => {
  const { servers, faults, link } = network();
  const urls = new Map<string, string>();
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  async function post(node: string, path: string, body: object) {
    const response = await fetch(`${urls.get(node)}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });
    if (!response.ok) throw new Error(`HTTP ${response.status}`);
    return (await response.json()) as { kvs?: { value: string }[]; leader?: string; header: { member_id: string } };
  }
  const cluster = (serializable: boolean): ClusterUnderTest => ({
    nodes,
    write: (node, key, value) => post(node, 'kv/put', { key: base64(key), value: base64(value) }),
    read: async (node, key) =>
      (await post(node, 'kv/range', { key: base64(key), serializable })).kvs?.map(({ value }) => Buffer.from(value, 'base64'))[0],
    leader: (node) => post(node, 'maintenance/status', {}).then(({ leader, header }) => leader === header.member_id),
    ...faults,
  });

  beforeAll(async () => {
    const members = [];
    for (const name of nodes) {
      const peer = await servers.ports.take();
      urls.set(name, `http://${host}:${await servers.ports.take()}`);
      members.push({ name, peer, advertised: `http://${host}:${await link('*', name, peer)}` });
    }
    const all = members.map(({ name, advertised }) => `${name}=${advertised}`).join(',');
    for (const { name, peer, advertised } of members) {
      const clients = `--listen-client-urls ${urls.get(name)} --advertise-client-urls ${urls.get(name)}`;
      const peers = `--listen-peer-urls http://${host}:${peer} --initial-advertise-peer-urls ${advertised} --initial-cluster ${all}`;
      await servers.start(name, binary('etcd', 'etcd'), `--name ${name} ${clients} ${peers}`);
    }
    await vi.waitFor(() => post('a', 'kv/range', { key: 'YQ==' }), 60_000);
  });

  test('pass every test', async () => expect(await verdictsOf(cluster(false))).toEqual(Array(5).fill('PASS')));

  test('are not linearizable with serializable reads', async () => {
    expect(await new DistributedKnowledgeValidator(cluster(true)).testLinearizabilityViolations(400)).toMatchObject({ verdict: 'FAIL' });
  });

  test('do not pass if `partition` does nothing', async () => {
    const framework = new ConsensusTestFramework({ ...cluster(false), partition: () => undefined });
    const { verdict, reason } = await framework.testSplitBrainPrevention({ durationSeconds: 3 });
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringContaining('the partition had no effect')]);
  });
});

describe.skipIf(lacks('redis-sentinel'))('a Redis primary with two replicas (needs redis-server)', () => {
  const { servers, faults, link } = network();
  const clients = new Map<string, Redis>();
  const at = (node: string): Redis => clients.get(node) as Redis;
  const cluster: ClusterUnderTest = {
    nodes,
    failover: false,
    write: (node, key, value) => at(node).set(key, value),
    read: (node, key) => at(node).getBuffer(key),
    leader: async (node) => (await at(node).role())[0] === 'master',
    ...faults,
  };

  beforeAll(async () => {
    const primary = await servers.ports.take();
    for (const name of nodes) {
      const port = name === 'a' ? primary : await servers.ports.take();
      const follows = name === 'a' ? '' : `--replicaof ${host} ${await link(name, 'a', primary)}`;
      const options = `--bind ${host} --port ${port} --dbfilename ${name}.rdb --repl-diskless-sync-delay 0 ${follows}`;
      await servers.start(name, binary('redis-sentinel', 'redis-server'), options);
      clients.set(
        name,
        new Redis({ host, port }).on('error', () => undefined),
      );
    }
    for (const name of ['b', 'c'])
      await vi.waitFor(async () => expect(await at(name).info('replication')).toContain('master_link_status:up'), 60_000);
  });
  afterAll(() => {
    for (const client of clients.values()) client.disconnect();
  });

  test('converges and has no split brain, but its replicas give stale reads', async () => {
    expect(await verdictsOf({ ...cluster, consistency: 'sequential' })).toEqual(['PASS', 'PASS', 'SKIP', 'PASS', 'PASS']);
    expect(await new DistributedKnowledgeValidator(cluster).testLinearizabilityViolations()).toMatchObject({ verdict: 'FAIL' });
  });

  test('has a split brain if a replica is promoted during the partition', async () => {
    const partition: ClusterUnderTest['partition'] = async (groups, options) => {
      await faults.partition?.(groups, options);
      await at('b').replicaof('NO', 'ONE');
    };
    const result = await new ConsensusTestFramework({ ...cluster, partition }).testSplitBrainPrevention({ durationSeconds: 3 });
    expect(result).toMatchObject({ verdict: 'FAIL', leadersElected: 2, splitBrainPrevented: false });
  });
});

const mongod = condaBinary('mongodb');

describe.skipIf(mongod === null)('a MongoDB primary with a secondary and an arbiter (needs mongod)', () => {
  const { servers, faults, link } = network();
  const clients = new Map<string, MongoClient>();
  const at = (node: string): MongoClient => clients.get(node) as MongoClient;
  const isPrimary = async (node: string): Promise<boolean> => (await at(node).db('admin').command({ hello: 1 })).isWritablePrimary;
  const values = (node: string) => at(node).db('test').collection<{ _id: string; value: string }>('values');
  const cluster = (w: 1 | 'majority'): ClusterUnderTest => ({
    nodes,
    reads: 'leader',
    witnesses: ['c'],
    timeoutMs: 2000,
    write: (node, _id, value) =>
      values(node).updateOne({ _id }, { $set: { value } }, { upsert: true, writeConcern: { w, wtimeoutMS: 1500 } }),
    read: async (node, _id) => (await values(node).findOne({ _id }, { readConcern: 'linearizable', maxTimeMS: 1500 }))?.value,
    leader: isPrimary,
    ...faults,
  });

  beforeAll(async () => {
    const members = [];
    for (const name of nodes) {
      const port = await servers.ports.take();
      mkdirSync(servers.path(name));
      const options = `--port ${port} --bind_ip ${host} --nounixsocket --dbpath ${name} --replSet rs --wiredTigerCacheSizeGB 0.25 --quiet`;
      await servers.start(name, mongod as string, options);
      members.push({ _id: members.length, host: `${host}:${await link('*', name, port)}`, arbiterOnly: name === 'c' });
      clients.set(name, new MongoClient(`mongodb://${host}:${port}/?directConnection=true&retryWrites=false&retryReads=false`));
    }
    for (const name of nodes) await vi.waitFor(() => isPrimary(name), 120_000);
    const settings = { electionTimeoutMillis: 3000, heartbeatIntervalMillis: 500 };
    await at('a')
      .db('admin')
      .command({ replSetInitiate: { _id: 'rs', members, settings } });
    await vi.waitFor(() => Promise.any(['a', 'b'].map((node) => cluster('majority').write(node, 'first', '1'))), 120_000);
  }, 300_000);
  afterAll(() => Promise.all([...clients.values()].map((client) => client.close(true))));

  test('passes with majority writes, although only the primary answers and no majority of copies survives its loss', async () => {
    const validator = new DistributedKnowledgeValidator(cluster('majority'));
    for (const { verdict, reason, notTested } of [
      await validator.testEventualConsistencyBounds({ consistencySlaMs: 10_000 }),
      await validator.testLinearizabilityViolations(100),
    ]) {
      expect([verdict, reason]).toEqual(['PASS', undefined]);
      expect(notTested).toContainEqual(expect.stringContaining('only the leader serves reads'));
    }
  }, 600_000);

  test('loses the writes that a cut-off primary acknowledged with w: 1', async () => {
    const result = await new DistributedKnowledgeValidator(cluster(1)).testLinearizabilityViolations(100);
    expect(result).toMatchObject({ verdict: 'FAIL', reason: expect.stringContaining('lightcone_') });
  }, 600_000);
});
