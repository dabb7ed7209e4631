/** Clusters that are broken, or only partly reachable, in ways that a careless test would pass. */
import { describe, expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { inVirtualTime } from '../../../test/support/virtual-time.ts';
import type { ClusterUnderTest } from '../../clusters/suites/index.ts';
import { ConsensusTestFramework, DistributedKnowledgeValidator } from './index.ts';
import { leaderCluster } from './testing.ts';

const validator = (cluster: ClusterUnderTest) => new DistributedKnowledgeValidator(cluster);
const framework = (cluster: ClusterUnderTest) => new ConsensusTestFramework(cluster);
const tests = {
  bounds: (cluster: ClusterUnderTest) => inVirtualTime(() => validator(cluster).testEventualConsistencyBounds({ writeOperations: 10 })),
  splits: (cluster: ClusterUnderTest) => inVirtualTime(() => validator(cluster).testSplitBrainPrevention([[['c']]])),
  linearizability: (cluster: ClusterUnderTest) => inVirtualTime(() => validator(cluster).testLinearizabilityViolations()),
  partition: (cluster: ClusterUnderTest) => inVirtualTime(() => framework(cluster).testSplitBrainPrevention({ durationSeconds: 2 })),
  convergence: (cluster: ClusterUnderTest) =>
    inVirtualTime(() => framework(cluster).testEventualConsistencyConvergence({ partitionDurationSeconds: 2 })),
};
const names = Object.keys(tests) as (keyof typeof tests)[];
const withoutLeader = ({ leader: _, ...cluster }: ClusterUnderTest): ClusterUnderTest => cluster;
const saying = (verdict: string, text: string) => ({ verdict, reason: expect.stringContaining(text) });
const passWithout = (text: string) => ({ verdict: 'PASS', notTested: [expect.stringContaining(text)] });

test.each(names)('%s passes on a correct cluster, and leaves nothing untested', async (name) => {
  for (const cluster of [leaderCluster(), withoutLeader(leaderCluster())]) {
    const aimless = cluster.leader === undefined && name === 'splits';
    const { verdict, reason, notTested } = await tests[name](cluster);
    expect([verdict, reason, aimless ? undefined : notTested]).toEqual(['PASS', undefined, undefined]);
  }
});

describe('a cut-off leader that serves stale reads', () => {
  test.each([10, 50, 400])('fails the linearizability test of %i operations after a slow failover', async (operations) => {
    const cluster = leaderCluster({ oldLeader: 'reads', electionMs: 8000 });
    expect(await inVirtualTime(() => validator(cluster).testLinearizabilityViolations(operations))).toMatchObject(
      saying('FAIL', 'not linearizable'),
    );
  });

  test.each(['linearizability', 'partition'] as const)('fails %s without `leader`', async (name) => {
    expect(await tests[name](withoutLeader(leaderCluster({ oldLeader: 'reads' })))).toMatchObject(saying('FAIL', 'not linearizable'));
  });

  test.each(['splits', 'partition', 'convergence'] as const)('fails %s, unless linearizability is not promised', async (name) => {
    expect(await tests[name](leaderCluster({ oldLeader: 'reads' }))).toMatchObject(saying('FAIL', 'not linearizable'));
    expect(await tests[name]({ ...leaderCluster({ oldLeader: 'reads' }), consistency: 'sequential' })).toMatchObject({ verdict: 'PASS' });
  });

  test('is reported as not tested if no failover happens', async () => {
    const stuck = () => leaderCluster({ oldLeader: 'reads', electionMs: 1e6 });
    expect(await tests.linearizability(stuck())).toMatchObject(saying('UNKNOWN', 'stale reads after a failover were not tested'));
    for (const name of ['linearizability', 'splits', 'partition'] as const)
      expect(await tests[name]({ ...stuck(), failover: false })).toMatchObject(passWithout('after a failover'));
    expect(await tests.convergence(leaderCluster({ electionMs: 1e6 }))).toMatchObject(passWithout('after a failover'));
    const { partition: _, ...whole } = stuck();
    expect(await tests.linearizability(whole)).toMatchObject(passWithout('no `partition`'));
  });
});

describe('a cut-off leader that accepts writes', () => {
  test('is found with the default groups, with and without `leader`, and among four nodes', async () => {
    const broken = (nodes = ['a', 'b', 'c']) => leaderCluster({ oldLeader: 'writes', nodes });
    for (const cluster of [broken(), withoutLeader(broken()), broken(['a', 'b', 'c', 'd'])])
      expect(await tests.partition(cluster)).toMatchObject(saying('FAIL', 'Split-brain detected'));
  });

  test('is reported as not tested if the given groups leave it in the majority', async () => {
    const cluster = leaderCluster({ oldLeader: 'writes' });
    const long = (target: ClusterUnderTest) =>
      inVirtualTime(() => framework(target).testSplitBrainPrevention({ partitionGroups: [['a']], durationSeconds: 2 }));
    expect(await long(cluster)).toMatchObject(passWithout('c stayed in the majority'));
    expect(await long(withoutLeader(cluster))).toMatchObject(passWithout('the leader is unknown'));
    expect(await inVirtualTime(() => validator(cluster).testSplitBrainPrevention([[['a']]]))).toMatchObject(
      passWithout('c stayed in the majority'),
    );
  });
});

describe.each(['linearizability', 'splits', 'partition'] as const)('after a heal, %s', (name) => {
  /** A correct cluster whose reads return `valueAfterHeal` from each heal until the key is written again. */
  function damagedByHeal(valueAfterHeal: (node: string, now: unknown, beforePartition: unknown) => unknown): ClusterUnderTest {
    const cluster = leaderCluster();
    const values = new Map<string, string>();
    let [before, damaged] = [new Map(values), new Set<string>()];
    return {
      ...cluster,
      async write(node, key, value) {
        await cluster.write(node, key, value);
        values.set(key, value);
        damaged.delete(key);
      },
      async read(node, key) {
        const value = await cluster.read(node, key);
        return damaged.has(key) ? valueAfterHeal(node, value, before.get(key)) : value;
      },
      partition(groups, options) {
        before = new Map(values);
        return cluster.partition(groups, options);
      },
      heal() {
        damaged = new Set(values.keys());
        return cluster.heal();
      },
    };
  }

  test.each<[string, Parameters<typeof damagedByHeal>[0]]>([
    ['all data is lost', () => null],
    ['the writes of the partition are rolled back', (_node, _now, before) => before],
    ['the old leader does not catch up', (node, now, before) => (node === 'c' ? before : now)],
  ])('fails if %s', async (_what, valueAfterHeal) => {
    expect(await tests[name](damagedByHeal(valueAfterHeal))).toMatchObject(saying('FAIL', 'read'));
  });

  test('reads every acknowledged key through every node after its last write', async () => {
    const cluster = leaderCluster();
    const unread = new Set<string>();
    const { verdict } = await tests[name]({
      ...cluster,
      async write(node, key, value) {
        await cluster.write(node, key, value);
        if (!key.endsWith('ready')) for (const other of cluster.nodes) unread.add(`${other} ${key}`);
      },
      async read(node, key) {
        const value = await cluster.read(node, key);
        unread.delete(`${node} ${key}`);
        return value;
      },
    });
    expect([verdict, [...unread]]).toEqual(['PASS', []]);
  });
});

describe('overwritten values', () => {
  /** Replicas that take the newest value of each key, or only keys that they lack: `always`, or when they catch up after a heal. */
  function replicas(onlyInserts?: 'always' | 'after a heal'): ClusterUnderTest {
    const nodes = ['a', 'b', 'c'];
    const copies = new Map(nodes.map((node) => [node, new Map<string, string>()]));
    const newest = new Map<string, string>();
    let groups = [nodes];
    return {
      nodes,
      consistency: 'eventual',
      write(node, key, value) {
        newest.set(key, value);
        for (const other of groups.find((group) => group.includes(node)) ?? [])
          if (other === node || onlyInserts !== 'always' || !copies.get(other)?.has(key)) copies.get(other)?.set(key, value);
      },
      read: (node, key) => copies.get(node)?.get(key),
      partition: (asked) => (groups = asked),
      heal() {
        groups = [nodes];
        for (const copy of copies.values())
          for (const [key, value] of newest) if (onlyInserts === undefined || !copy.has(key)) copy.set(key, value);
      },
    };
  }

  test.each([
    ['bounds', 'always'],
    ['convergence', 'always'],
    ['convergence', 'after a heal'],
  ] as const)('fail %s if only inserts are replicated (%s)', async (name, when) => {
    expect(await tests[name](replicas(when))).toMatchObject(saying('FAIL', 'never returned'));
  });

  test('must keep the SLA, and are not counted in `writesPerformed`', async () => {
    expect(await tests.bounds(replicas())).toMatchObject({ verdict: 'PASS', writesPerformed: 10 });
    const cluster = replicas();
    const write = (node: string, key: string, value: string) =>
      Number(value) > 10 ? setTimeout(() => cluster.write(node, key, value), 800) : cluster.write(node, key, value);
    expect(await tests.bounds({ ...cluster, write })).toMatchObject({ ...saying('FAIL', 'converged after 8'), slaViolated: true });
  });

  test.each(['bounds', 'convergence'] as const)('are not tested by %s if no overwrite is acknowledged', async (name) => {
    for (const takesEffect of [true, false]) {
      const cluster = replicas();
      const write = (node: string, key: string, value: string) => {
        const exists = cluster.read(node, key) !== undefined;
        if (!exists || takesEffect) cluster.write(node, key, value);
        return !exists;
      };
      const notTested = expect.arrayContaining([expect.stringContaining('overwritten')]);
      expect(await tests[name]({ ...cluster, write })).toMatchObject({ verdict: 'PASS', notTested });
    }
  });
});

test.each([
  ['sequential', ['bounds', 'splits', 'partition', 'convergence']],
  ['causal', ['bounds', 'convergence']],
] as const)('a pass says that %s consistency was not checked', async (consistency, applicable) => {
  for (const name of applicable)
    expect(await tests[name]({ ...leaderCluster(), consistency })).toMatchObject(passWithout(`${consistency} consistency`));
});

describe.each(names)('%s', (name) => {
  test('is undecided if a node never answers a read', async () => {
    const cluster = leaderCluster();
    const read = (node: string, key: string) => (node === 'b' ? Promise.reject(new Error('refused')) : cluster.read(node, key));
    expect(await tests[name]({ ...cluster, read })).toMatchObject({ verdict: 'UNKNOWN', reason: expect.stringMatching(/\bb\b/) });
  });

  test.each(['7\0x', '987654'])('fails if one read returns %j, which nobody wrote', async (garbage) => {
    const cluster = leaderCluster();
    let left = 8;
    const read = async (node: string, key: string) => {
      const value = await cluster.read(node, key);
      return value !== undefined && --left === 0 ? garbage : value;
    };
    expect(await tests[name]({ ...cluster, read })).toMatchObject(saying('FAIL', 'which nobody wrote'));
  });
});

test('a node that never answers again after the partition leaves the test undecided', async () => {
  const cluster = leaderCluster();
  let cut = false;
  const partition = (groups: string[][]) => {
    cut = true;
    return cluster.partition(groups, { messageLossRate: 0 });
  };
  const read = (node: string, key: string) => (cut && node === 'c' ? Promise.reject(new Error('refused')) : cluster.read(node, key));
  expect(await tests.splits({ ...cluster, partition, read })).toMatchObject(saying('UNKNOWN', 'could not be read back through c'));
});

test("a `read` with its own word for a missing key is not the cluster's violation", async () => {
  const cluster = leaderCluster();
  const read = async (node: string, key: string) => (await cluster.read(node, key)) ?? '(nil)';
  expect(await tests.linearizability({ ...cluster, read })).toMatchObject(saying('UNKNOWN', '(nil)'));
});

describe('passwords', () => {
  const addresses = [
    'postgres://u:hush@HOST/db',
    'postgres://HOST/db?user=u&password=hush&sslmode=require',
    'postgres://HOST/db?password=hush@hush&hush',
    'redis://:hush/hush#hush hush@hush@HOST',
    'https://HOST/?access_token=hush%2Fhush',
    'u:hush@tcp(HOST)/db',
    "host=HOST password = 'hush \\' x=hush' user=u",
    'Server=HOST;Pwd={hush;x=hush};Uid=u',
    'host=HOST password=hush,hush=;hush= user=u',
    'password=hush;Server=HOST',
    'HOST:6379,password=hush hush,ssl=true',
  ];

  test.each(byLevel({ test: addresses.slice(0, 3), all: addresses }))('of %s reach no result and no error', async (address) => {
    const nodes = ['a', 'b', 'c'].map((host) => address.replace('HOST', host));
    const cluster = { ...leaderCluster({ nodes }), name: nodes[0] as string };
    const fail = (node = nodes[0]) => Promise.reject(new Error(`cannot reach ${node} or ${JSON.stringify(node)}`));
    const split = (target: ClusterUnderTest, group = nodes.slice(2)) =>
      inVirtualTime(() => framework(target).testSplitBrainPrevention({ partitionGroups: [group], durationSeconds: 1 })).catch(String);
    const results = [
      await split(cluster),
      await split({ ...cluster, write: fail }),
      await split({ ...cluster, heal: fail }),
      await split(cluster, [address]),
      await split({ ...cluster, nodes: [address, address] }),
    ];
    expect(JSON.stringify(results)).not.toContain('hush');
    expect(results[0]).toMatchObject({ verdict: 'PASS' });
  });

  test('are hidden where an error message repeats them alone or decoded', async () => {
    const write = () => Promise.reject(new Error('wrong password "hu/sh" (hu%2Fsh)'));
    expect(await tests.bounds({ ...leaderCluster({ nodes: ['redis://u:hu%2Fsh@a'] }), write })).toMatchObject(
      saying('UNKNOWN', 'wrong password "***" (***)'),
    );
  });
});
