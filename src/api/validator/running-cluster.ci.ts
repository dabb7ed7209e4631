import { describe, expect, test } from 'vitest';
import { inVirtualTime } from '../../../test/support/virtual-time.ts';
import type { ClusterUnderTest } from '../../clusters/suites/index.ts';
import { ConsensusTestFramework, DistributedKnowledgeValidator } from './index.ts';
import { memoryCluster } from './testing.ts';

const tests = {
  bounds: (cluster: ClusterUnderTest) =>
    inVirtualTime(() => new DistributedKnowledgeValidator(cluster).testEventualConsistencyBounds({ writeOperations: 10 })),
  splits: (cluster: ClusterUnderTest) => inVirtualTime(() => new DistributedKnowledgeValidator(cluster).testSplitBrainPrevention([[2, 3]])),
  linearizability: (cluster: ClusterUnderTest) =>
    inVirtualTime(() => new DistributedKnowledgeValidator(cluster).testLinearizabilityViolations()),
  partition: (cluster: ClusterUnderTest) =>
    inVirtualTime(() => new ConsensusTestFramework(cluster).testSplitBrainPrevention({ durationSeconds: 2 })),
  convergence: (cluster: ClusterUnderTest) =>
    inVirtualTime(() => new ConsensusTestFramework(cluster).testEventualConsistencyConvergence({ partitionDurationSeconds: 2 })),
};
const names = Object.keys(tests) as (keyof typeof tests)[];
const never = (): Promise<never> => new Promise(() => undefined);

describe('verdicts', () => {
  test.each(names)('%s passes on a correct cluster whose cut-off leader still believes that it leads', async (name) => {
    const { verdict, reason } = await tests[name](memoryCluster());
    expect([verdict, reason]).toEqual(['PASS', undefined]);
  });

  test.each([
    ['bounds', { lagMs: 800 }, /^converged after 8\d\d(\.\d+)? ms, the SLA is 500 ms; not linearizable/],
    ['bounds', { lagMs: 200 }, /^not linearizable: .*declare its `consistency`\)$/],
    ['splits', { splitBrain: true }, /^split 2-3: Split-brain detected: 2 leaders elected/],
    ['partition', { splitBrain: true }, /^Split-brain detected: 2 leaders elected/],
    [
      'convergence',
      { noCatchUp: true },
      /^not converged 60 s after the heal: a never returned \d+ of \d+ acknowledged writes, such as that of key lightcone_/,
    ],
    ['linearizability', { localReads: true }, /read/],
    ['linearizability', { lagMs: 20 }, /read/],
  ] as const)('%s fails with the bug %j', async (name, bug, reason) => {
    expect(await tests[name](memoryCluster(bug))).toMatchObject({ verdict: 'FAIL', reason: expect.stringMatching(reason) });
  });

  test.each(names)('%s fails if one node remembers that a key was missing', async (name) => {
    const [cluster, missing] = [memoryCluster(), new Set<string>()];
    const read: ClusterUnderTest['read'] = async (node, key, ...rest) => {
      if (node === 'b' && missing.has(key)) return undefined;
      const value = await cluster.read(node, key, ...rest);
      // Only keys that no write was sent for, so that a race with a write does not give it away.
      if (node === 'b' && !written.has(key)) missing.add(key);
      return value;
    };
    const written = new Set<string>();
    const write: ClusterUnderTest['write'] = (node, key, ...rest) => {
      written.add(key);
      if (node === 'b') missing.delete(key);
      return cluster.write(node, key, ...rest);
    };
    expect((await tests[name]({ ...cluster, read, write })).verdict).toBe('FAIL');
  });

  test('the convergence time is the replication lag, as reads show it', async () => {
    const { verdict, actualConvergenceMs } = await tests.bounds({ ...memoryCluster({ lagMs: 200 }), consistency: 'eventual' });
    expect([verdict, Math.floor((actualConvergenceMs as number) / 50)]).toEqual(['PASS', 4]);
  });

  test('reads that are slower than the SLA do not count as replication lag', async () => {
    const cluster = memoryCluster();
    const read = (node: string, key: string) => new Promise((resolve) => setTimeout(() => resolve(cluster.read(node, key)), 700));
    expect(await tests.bounds({ ...cluster, read })).toMatchObject({
      verdict: 'UNKNOWN',
      slaViolated: null,
      reason: expect.stringContaining('too long to check'),
    });
  });

  test('writes that take too long to read back at once are measured in batches', async () => {
    const cluster = memoryCluster();
    let queue: Promise<unknown> = Promise.resolve();
    const read = (node: string, key: string) => (queue = queue.then(() => cluster.read(node, key)));
    const result = await inVirtualTime(() => new DistributedKnowledgeValidator({ ...cluster, read }).testEventualConsistencyBounds());
    expect(result).toMatchObject({ verdict: 'PASS', writesPerformed: 100, batches: 10 });
  });

  test('stale reads are not a split brain', async () => {
    expect(await tests.partition({ ...memoryCluster({ localReads: true }), consistency: 'sequential' })).toMatchObject({
      verdict: 'PASS',
      leadersElected: 1,
    });
  });

  test('a split brain is found without `leader`, in every default partition', async () => {
    const { leader: _, ...cluster } = memoryCluster({ splitBrain: true });
    const { scenarioDetails } = await inVirtualTime(() => new DistributedKnowledgeValidator(cluster).testSplitBrainPrevention());
    const found = scenarioDetails.map(({ split, leadersElected, verdict }) => `${split} ${leadersElected} ${verdict}`);
    expect(found).toEqual(['2-3 2 FAIL', '1-4 2 FAIL', '3-2 2 FAIL', '1-1-3 3 FAIL']);
  });

  test('a partition is extended for a slow failover; a majority that never takes over is no pass', async () => {
    expect(await tests.splits(memoryCluster({ electionMs: 8000 }))).toMatchObject({ verdict: 'PASS' });
    const { verdict, reason } = await tests.partition({ ...memoryCluster({ electionMs: 8000 }), leader: () => null });
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringContaining('the side with a majority acknowledged no write')]);
  });

  test('an eventually consistent cluster is judged by convergence only', async () => {
    const verdicts: string[] = [];
    for (const name of names)
      verdicts.push((await tests[name]({ ...memoryCluster({ splitBrain: true, lagMs: 50 }), consistency: 'eventual' })).verdict);
    expect(verdicts).toEqual(['PASS', 'SKIP', 'SKIP', 'SKIP', 'PASS']);
  });
});

describe('what was not tested is no pass', () => {
  test.each(['splits', 'partition', 'convergence', 'linearizability'] as const)('%s with a `partition` that does nothing', async (name) => {
    const { verdict, reason } = await tests[name]({ ...memoryCluster(), partition: () => undefined });
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringContaining('the partition had no effect')]);
  });

  test.each(['splits', 'partition'] as const)('%s where no client can see an effect of the partition', async (name) => {
    const { verdict, reason } = await tests[name]({
      ...memoryCluster({ primaryOnly: true }),
      reads: 'leader',
      failover: false,
      consistency: 'sequential',
    });
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringContaining('no visible effect')]);
  });

  test.each([
    ['hangs', never, 'no answer within 1000 ms'],
    ['throws', () => JSON.parse('{'), 'JSON'],
    ['rejects with nothing', () => Promise.reject(), 'undefined'],
    ['returns false', () => false, 'it returned false'],
    ['returns { ok: 0 }', () => ({ ok: 0 }), 'it returned { ok: 0 }'],
    ['returns an HTTP error', () => new Response('', { status: 503 }), 'it returned HTTP 503'],
    ['returns a response of Axios', () => ({ status: 503 }), 'it returned { status: 503 }'],
    ['returns a redirect of node:http', () => ({ statusCode: 307 }), 'it returned { statusCode: 307 }'],
    ['returns a failure of spawnSync', () => ({ pid: 7, status: 1 }), 'it returned { pid: 7, status: 1 }'],
    ['returns an exit code', () => ({ exitCode: 1 }), 'it returned { exitCode: 1 }'],
    ['returns a rejection of allSettled', () => ({ status: 'rejected' }), "it returned { status: 'rejected' }"],
    ['returns errors of GraphQL', () => ({ errors: ['no quorum'] }), 'it returned { errors:'],
    ['names a password', () => Promise.reject(new Error('redis://me:secret@a refused')), 'redis://***@a refused'],
  ])('a `write` that %s', async (_what, write, said) => {
    for (const name of names) {
      const { verdict, reason } = await tests[name]({ ...memoryCluster(), write });
      expect([name, verdict, reason]).toEqual([name, 'UNKNOWN', expect.stringContaining(said)]);
    }
  });

  test.each([{ status: 204, errors: [] }, { status: 1 }, { pid: 7, status: 0 }, { exitCode: 0 }])(
    '%j acknowledges a write',
    async (result) => {
      const cluster = memoryCluster();
      const write: ClusterUnderTest['write'] = async (node, key, value) => {
        await cluster.write(node, key, value);
        return result;
      };
      expect((await tests.bounds({ ...cluster, write })).verdict).toBe('PASS');
    },
  );

  test('a `read` that returns its error has not answered', async () => {
    const { verdict, reason } = await tests.bounds({ ...memoryCluster(), read: () => new Error('no quorum') });
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringMatching(/no node answered a read.*no quorum/)]);
  });

  test('a node whose reads hang leaves convergence undecided', async () => {
    const cluster = memoryCluster();
    const { verdict, reason } = await tests.bounds({ ...cluster, read: (node, key) => (node === 'c' ? never() : cluster.read(node, key)) });
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringContaining('could not be read back through c')]);
  });

  test('a test that lacks a function is skipped and names it, and never partitions without `heal`', async () => {
    const { heal: _, ...cluster } = memoryCluster();
    for (const name of ['splits', 'partition', 'convergence'] as const)
      expect(await tests[name](cluster)).toMatchObject({ verdict: 'SKIP', reason: 'the cluster has no `heal` function' });
    expect([(await tests.linearizability(cluster)).verdict, cluster.calls]).toEqual(['PASS', []]);
    const { verdict, reason } = await new DistributedKnowledgeValidator(cluster).testByzantineFaultTolerance(1);
    expect([verdict, reason]).toEqual([
      'SKIP',
      'the cluster has no `configureByzantineBehavior` and no `restoreNormalBehavior` and no `attemptConsensus` function',
    ]);
  });
});

describe("the user's functions", () => {
  test.each([
    ['Buffers', (value: string) => Buffer.from(value)],
    ['numbers', Number],
    ['JSON text', (value: string) => `${JSON.stringify(value)}\n`],
  ])('`read` may return %s', async (_what, convert) => {
    const cluster = memoryCluster();
    const read = async (node: string, key: string) => {
      const value = (await cluster.read(node, key)) as string | undefined;
      return value === undefined ? null : convert(value);
    };
    expect((await tests.linearizability({ ...cluster, read })).verdict).toBe('PASS');
  });

  test('a `read` that returns an object is a usage error', async () => {
    await expect(tests.bounds({ ...memoryCluster(), read: () => ({ value: '1' }) })).rejects.toThrow(
      /`read` returned \{ value: '1' \} at a/,
    );
  });

  test('a write that throws may have taken effect', async () => {
    const cluster = memoryCluster();
    const write = async (node: string, key: string, value: string) => {
      await cluster.write(node, key, value);
      if (Number(value) % 3 === 0) throw new Error('connection lost');
    };
    expect((await tests.linearizability({ ...cluster, write })).verdict).toBe('PASS');
  });

  test('a second run with the same seed shares no key with the first', async () => {
    const cluster = memoryCluster();
    await tests.bounds(cluster);
    const first = cluster.keys.size;
    await tests.bounds(cluster);
    expect(cluster.keys.size).toBe(2 * first);
  });

  test.each([
    ['throws', () => Promise.reject(new Error('iptables: permission denied')), 'iptables: permission denied'],
    ['hangs', never, 'no answer within 30000 ms'],
  ])('`heal` is called after a `partition` that %s', async (_what, partition, said) => {
    const cluster = memoryCluster();
    const { verdict, reason } = await tests.partition({ ...cluster, partition });
    expect([verdict, reason, cluster.calls]).toEqual(['UNKNOWN', `\`partition\` failed: ${said}`, ['heal']]);
  });

  test('an abort heals the partition before the test rejects', async () => {
    const [cluster, stop] = [memoryCluster(), new AbortController()];
    const test = () => {
      setTimeout(() => stop.abort(), 3000);
      return new ConsensusTestFramework(cluster, { signal: stop.signal }).testSplitBrainPrevention();
    };
    await expect(inVirtualTime(test)).rejects.toMatchObject({ code: 'LC_INTERRUPTED' });
    expect(cluster.calls).toEqual(['partition', 'heal']);
  });

  test('a `heal` that keeps failing is an error that says so', async () => {
    const heal = () => Promise.reject(new Error('no such rule'));
    await expect(tests.partition({ ...memoryCluster(), heal })).rejects.toThrow(/no such rule; the cluster may still be partitioned/);
  });

  test('two tests of one cluster run one after the other', async () => {
    const cluster = memoryCluster();
    const start = () => new ConsensusTestFramework(cluster).testSplitBrainPrevention({ partitionGroups: [2, 3], durationSeconds: 1 });
    await inVirtualTime(() => Promise.all([start(), start()]));
    expect(cluster.calls).toEqual(['partition', 'heal', 'partition', 'heal']);
  });
});

test.each([
  [() => tests.bounds({ ...memoryCluster(), nodes: [] }), /`nodes` must be a list of distinct names or addresses, not \[\]/],
  [() => tests.bounds({ nodes: ['a'], write: () => 1 } as never), /`read` must be a function, not undefined/],
  [() => tests.bounds({ ...memoryCluster(), witnesses: ['z'] }), /`witnesses` must be a list of some, but not all, entries of `nodes`/],
  [() => tests.bounds({ ...memoryCluster(), reads: 'primary' as never }), /`reads` must be 'any' or 'leader', not 'primary'/],
  [() => new DistributedKnowledgeValidator('etdc').testLinearizabilityViolations(), /there is no target "etdc"; did you mean etcd\?/],
  [
    () => new DistributedKnowledgeValidator('raft').testEventualConsistencyBounds({ slaMs: 1 } as never),
    /"slaMs" would be ignored: the fields are writeOperations, consistencySlaMs/,
  ],
  [
    () => new DistributedKnowledgeValidator(memoryCluster()).testSplitBrainPrevention([[['a'], ['z']]]),
    /out of a, b, c, d, e, not \[ 'z' \]/,
  ],
  [() => new DistributedKnowledgeValidator(memoryCluster()).testSplitBrainPrevention([[['a'], ['a', 'b']]]), /share no node/],
  [() => new ConsensusTestFramework('raft').testSplitBrainPrevention({ messageLossRate: 50 }), /from 0 to 1, not 50/],
])('bad input %# is refused in one sentence', async (call, message) => {
  await expect(call()).rejects.toMatchObject({ code: 'LC_USAGE', message: expect.stringMatching(message) });
});
