import { describe, expect, test } from 'vitest';
import { inVirtualTime, sleep } from '../../../test/support/virtual-time.ts';
import { type ClusterMethods, ConsensusTestFramework, DistributedKnowledgeValidator, isSystem, openTarget } from './index.ts';
import type { Target } from './open-target.ts';
import { leaderCluster, type MemoryClusterOptions, memoryCluster } from './testing.ts';

const nodes = ['a', 'b', 'c', 'd', 'e'];
const never = (): Promise<never> => new Promise(() => undefined);

/** Like class fields, these methods appear after the constructor of the base class has returned. */
const validatorWith = (methods: object, target: Target = nodes) => Object.assign(new DistributedKnowledgeValidator(target), methods);
const frameworkWith = (methods: object, signal?: AbortSignal) =>
  Object.assign(new ConsensusTestFramework(nodes, signal === undefined ? {} : { signal }), methods);

function storeMethods(options: MemoryClusterOptions = {}) {
  const { write, read, partition, heal } = memoryCluster(options);
  return { performWrite: write, performRead: read, applyNetworkPartition: partition, restoreNetwork: heal } satisfies ClusterMethods;
}

interface ElectionOptions {
  readonly names?: readonly string[];
  readonly quorum?: number;
  readonly electionMs?: number;
  /** The time for which a leader without a quorum still calls itself leader. */
  readonly stepDownMs?: number;
}

/** The first node leads. Each side with a quorum elects its last node. */
function electionMethods({ names = nodes, quorum = 3, electionMs = 0, stepDownMs = 0 }: ElectionOptions = {}) {
  const calls: unknown[] = [];
  let sides: readonly (readonly string[])[] = [names];
  let cutMs = 0;
  const cut = (groups: readonly (readonly string[])[]): void => {
    [sides, cutMs] = [groups, performance.now()];
  };
  function leaderOf(group: string[]): string | null {
    const side = sides.find((each) => each.includes(group[0] as string)) as readonly string[];
    const [first, elapsedMs] = [names[0] as string, performance.now() - cutMs];
    if (side.includes(first)) return side.length >= quorum || elapsedMs < stepDownMs ? first : null;
    return side.length >= quorum && elapsedMs >= electionMs ? (side.at(-1) as string) : null;
  }
  const applyPartition: ClusterMethods['applyPartition'] = (partition) => {
    calls.push(partition);
    cut(partition.partitionGroups);
  };
  return {
    calls,
    validator: { applyNetworkPartition: cut, restoreNetwork: () => cut([names]), attemptLeaderElection: leaderOf },
    framework: { applyPartition, electLeader: leaderOf },
  };
}

const splits = (methods: object, scenarios?: number[][], target?: Target) =>
  inVirtualTime(() => validatorWith(methods, target).testSplitBrainPrevention(scenarios));

describe('reads and writes', () => {
  class Base extends DistributedKnowledgeValidator {
    readonly #values = new Map<string, string>();
    remembers = true;
    async performWrite(_node: string, key: string, value: string) {
      if (this.remembers) this.#values.set(key, value);
    }
    performRead = (_node: string, key: string) => this.#values.get(key);
  }
  class Store extends Base {}
  class Forgetful extends Store {
    override remembers = false;
  }

  test('inherited methods and class fields decide the verdict', async () => {
    const results = await inVirtualTime(() => Promise.all([Store, Forgetful].map((Sub) => new Sub(nodes).testLinearizabilityViolations())));
    expect(results).toMatchObject([
      { verdict: 'PASS', target: 'Store (running, 5 nodes)' },
      { verdict: 'FAIL', target: 'Forgetful (running, 5 nodes)' },
    ]);
  });

  test('a subclass may have more than 15 nodes, named by addresses', async () => {
    const addresses = Array.from({ length: 17 }, (_, i) => `redis://me:secret@db${i}`);
    const result = await inVirtualTime(() => new Store(addresses).testEventualConsistencyBounds({ writeOperations: 5 }));
    expect(result).toMatchObject({ verdict: 'PASS', target: 'Store (running, 17 nodes)' });
  });

  test('methods take precedence over the functions of a plain target, which supplies the rest', async () => {
    const cluster = memoryCluster();
    const validator = validatorWith({ performRead: () => null }, cluster);
    const { verdict } = await inVirtualTime(() => validator.testEventualConsistencyBounds({ writeOperations: 2 }));
    expect(verdict).toBe('FAIL');
    expect(cluster.keys.size).toBeGreaterThan(2);
  });

  test('an error names the method', async () => {
    const methods = { ...storeMethods(), performWrite: () => Promise.reject(new Error('refused')) };
    expect(await splits(methods, [[2, 3]])).toMatchObject({
      verdict: 'UNKNOWN',
      reason: expect.stringContaining('`performWrite` at e: refused'),
    });
  });

  test.each([
    [{}, 'PASS'],
    [{ noCatchUp: true }, 'FAIL'],
  ])("the framework tests convergence with the validator's methods: %j gives %s", async (bug, expected) => {
    const framework = frameworkWith(storeMethods(bug));
    const { verdict } = await inVirtualTime(() => framework.testEventualConsistencyConvergence({ partitionDurationSeconds: 2 }));
    expect(verdict).toBe(expected);
  });

  test('an instance is a target of the command, even if it has a method `start`', async () => {
    const instance = Object.assign(new Store(nodes), { start: () => undefined });
    const target = await openTarget(instance, { seed: 1, root: '.', signal: new AbortController().signal, source: 'the file' });
    expect([isSystem(instance), target.name]).toEqual([false, 'Store (running, 5 nodes)']);
  });
});

describe('a subclass is never simulated', () => {
  test('each test that lacks a method is skipped and names it', async () => {
    const validator = validatorWith({ restoreNetwork: () => undefined, perform_read: () => null });
    const framework = frameworkWith({ electLeader: () => null });
    const results = await Promise.all([
      validator.testEventualConsistencyBounds(),
      validator.testLinearizabilityViolations(),
      validator.testSplitBrainPrevention(),
      validator.testByzantineFaultTolerance(),
      framework.testSplitBrainPrevention(),
      framework.testByzantineTolerance(),
      framework.testEventualConsistencyConvergence(),
    ]);
    expect(results.map(({ verdict, reason }) => `${verdict} ${reason?.replace(/^\w+ has /, '')}`)).toEqual([
      'SKIP no `performWrite` and no `performRead` method (it has `perform_read`)',
      'SKIP no `performWrite` and no `performRead` method (it has `perform_read`)',
      'SKIP no `applyNetworkPartition` and no `attemptLeaderElection` and no `performWrite` and no `performRead` method (it has `perform_read`)',
      'SKIP no `configureByzantineBehavior` and no `restoreNormalBehavior` and no `attemptConsensus` method',
      'SKIP no `applyPartition` and no `restoreNetwork` method',
      'SKIP no `makeByzantine` and no `attemptConsensus` method',
      'SKIP no `performWrite` and no `performRead` method',
    ]);
  });

  test.each(['raft', 'etcd'])('the built-in target %s is refused', async (name) => {
    await expect(validatorWith(storeMethods(), name).testLinearizabilityViolations()).rejects.toMatchObject({
      code: 'LC_USAGE',
      message: expect.stringContaining(
        `\`performWrite\`, so its own cluster is tested: the target must be the list of its nodes, or { nodes }, not '${name}'`,
      ),
    });
  });

  test.each([
    [['performWrites'], 'performWrite'],
    [['_perform_write'], 'performWrite'],
    [['preformRead'], 'performRead'],
    [['configureByzantineBehaviour'], 'configureByzantineBehavior'],
    [['write', 'read'], 'performWrite'],
  ])('the methods %j are refused as misspellings', async (names, wanted) => {
    const validator = validatorWith(Object.fromEntries(names.map((name) => [name, () => undefined])));
    await expect(validator.testLinearizabilityViolations()).rejects.toMatchObject({
      code: 'LC_USAGE',
      message: expect.stringContaining(`has a method \`${names[0]}\`, which no test calls: name it \`${wanted}\``),
    });
  });

  test('a subclass with unrelated methods, or with data under the names of methods, keeps its target', async () => {
    class Reporter extends DistributedKnowledgeValidator {
      protected readonly electLeader = true;
      performTest() {
        return this.testByzantineFaultTolerance();
      }
    }
    expect(await new Reporter('etcd').performTest()).toMatchObject({ verdict: 'SKIP', reason: expect.stringMatching(/^etcd promises/) });
  });
});

describe('elections without reads and writes', () => {
  test.each([{}, { electionMs: 20_000 }, { stepDownMs: 9000 }])('a correct cluster passes with the timing %j', async (timing) => {
    expect(await splits(electionMethods(timing).validator)).toMatchObject({
      verdict: 'PASS',
      scenariosPassed: 5,
      notTested: [expect.stringMatching(/^writes during a partition: .* no `performWrite`/)],
    });
  });

  test('a minority that elects a leader beside that of the majority fails', async () => {
    expect(await splits(electionMethods({ quorum: 2 }).validator, [[3, 2]])).toMatchObject({
      verdict: 'FAIL',
      violated: ['split-brain'],
      reason: 'split 3-2: Split-brain detected: 2 leaders elected (`attemptLeaderElection` returned a and e)',
      scenarioDetails: [{ leadersElected: 2, leadersBySide: [['a'], ['e']], splitBrainDetected: true }],
    });
  });

  test('a minority that keeps the former leader fails if its other nodes can also elect one', async () => {
    const methods = { ...electionMethods().validator, attemptLeaderElection: (group: string[]) => group[0] };
    expect(await splits(methods, [[2, 3]])).toMatchObject({ verdict: 'FAIL', reason: expect.stringContaining('returned a and c') });
  });

  const failsInMinority = (fail: () => unknown) => ({
    attemptLeaderElection: (group: string[]) => (group.length < 3 ? fail() : group.at(-1)),
  });
  test.each([
    ['a former leader that never steps down', electionMethods({ stepDownMs: Infinity }).validator, 'may only have missed the news'],
    ['a majority that elects nobody', electionMethods({ electionMs: Infinity }).validator, 'the side with a majority elected nobody'],
    ['a partition that does nothing', { applyNetworkPartition: () => undefined }, 'the side with a majority elected nobody'],
    [
      'a partition that fails',
      { applyNetworkPartition: () => Promise.reject(new Error('denied')) },
      '`applyNetworkPartition` failed: denied',
    ],
    ['an election that hangs', failsInMinority(never), 'failed for a, b: no answer within 10000 ms'],
    ['an election that throws', failsInMinority(() => JSON.parse('{')), '`attemptLeaderElection` failed for a, b'],
    ['an election that returns no node', failsInMinority(() => true), 'it returned true, which is not a node'],
  ])('%s is undecided', async (_what, methods, reason) => {
    const result = await splits({ ...electionMethods().validator, ...methods }, [[2, 3]]);
    expect(result).toMatchObject({ verdict: 'UNKNOWN', reason: expect.stringContaining(reason) });
  });

  test('a partition that changes no answer is undecided', async () => {
    const { verdict, reason } = await splits(electionMethods().validator, [[3, 2]]);
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringContaining('no visible effect')]);
  });

  test('a leader that only a minority elects is undecided, even without a failover', async () => {
    const elect = electionMethods({ quorum: 2 }).validator;
    const attemptLeaderElection = (group: string[]) => (group.length === 3 ? null : elect.attemptLeaderElection(group));
    const { verdict, reason } = await splits({ ...elect, attemptLeaderElection }, [[3, 2]], { nodes, failover: false });
    expect([verdict, reason]).toEqual(['UNKNOWN', expect.stringContaining('a side without a majority elected e')]);
  });
});

describe('elections beside reads and writes', () => {
  function methodsOf(oldLeader?: 'writes') {
    const { write, read, partition, heal, leader } = leaderCluster({ nodes, ...(oldLeader === undefined ? {} : { oldLeader }) });
    const attemptLeaderElection = (group: string[]) => leader(group[0] as string);
    return { performWrite: write, performRead: read, applyNetworkPartition: partition, restoreNetwork: heal, attemptLeaderElection };
  }

  test('the writes show whether a former leader still works', async () => {
    expect(await splits(methodsOf(), [[3, 2]])).toMatchObject({ verdict: 'PASS', scenarioDetails: [{ leadersBySide: [['a'], ['e']] }] });
    expect(await splits(methodsOf('writes'), [[3, 2]])).toMatchObject({ verdict: 'FAIL' });
  });

  test.each([
    ['FAIL', (group: string[]) => group[0], 'Split-brain detected: 2 leaders elected'],
    ['UNKNOWN', () => null, 'the side with a majority elected nobody'],
  ])('the elections give %s although the store is correct', async (verdict, attemptLeaderElection, reason) => {
    const result = await splits({ ...storeMethods(), attemptLeaderElection }, [[2, 3]]);
    expect(result).toMatchObject({ verdict, reason: expect.stringContaining(reason) });
  });
});

describe('`applyPartition` without `restoreNetwork`', () => {
  const partition = { partitionGroups: [nodes.slice(0, 2), nodes.slice(2)], durationSeconds: 3, messageLossRate: 0.5 };
  const oneGroup = { partitionGroups: [nodes], durationSeconds: 0, messageLossRate: 0 };

  test.each([
    [3, 'PASS', 1],
    [1, 'FAIL', 2],
  ])('a quorum of %i gives %s, and one group of all nodes ends the partition', async (quorum, verdict, leadersElected) => {
    const { framework, calls } = electionMethods({ quorum });
    const electLeader = quorum === 1 ? (group: string[]) => group[0] : framework.electLeader;
    const result = await inVirtualTime(() => frameworkWith({ ...framework, electLeader }).testSplitBrainPrevention(partition));
    expect(result).toMatchObject({
      verdict,
      leadersElected,
      notTested: expect.arrayContaining([expect.stringContaining('`restoreNetwork`')]),
    });
    expect(calls).toEqual([partition, oneGroup]);
  });

  test('an abort ends the partition, even while an election hangs', async () => {
    const [{ framework, calls }, stop] = [electionMethods(), new AbortController()];
    const electLeader = (group: string[]) => (calls.length > 0 ? never() : framework.electLeader(group));
    const tookMs = await inVirtualTime(async () => {
      setTimeout(() => stop.abort(), 1000);
      const test = frameworkWith({ ...framework, electLeader }, stop.signal).testSplitBrainPrevention(partition);
      await expect(test).rejects.toMatchObject({ code: 'LC_INTERRUPTED' });
      return performance.now();
    });
    expect([calls, tookMs]).toEqual([[partition, oneGroup], 1000]);
  });

  function endingOnTimer(options: MemoryClusterOptions) {
    const { performWrite, performRead, applyNetworkPartition, restoreNetwork } = storeMethods(options);
    const applyPartition: ClusterMethods['applyPartition'] = async ({ partitionGroups, durationSeconds, messageLossRate }) => {
      applyNetworkPartition(partitionGroups, { messageLossRate });
      void sleep(durationSeconds * 1000).then(restoreNetwork);
      // The timer is already running when the test learns that the partition is in force.
      await sleep(500);
    };
    return { performWrite, performRead, applyPartition };
  }

  test.each([
    [{}, 'PASS'],
    [{ splitBrain: true }, 'FAIL'],
  ])('a partition that ends on a timer is judged only until then: %j gives %s', async (bug, expected) => {
    const framework = frameworkWith(endingOnTimer(bug));
    expect((await inVirtualTime(() => framework.testSplitBrainPrevention(partition))).verdict).toBe(expected);
  });

  test('the partitions that the procedure adds are long enough for a failover', async () => {
    const validator = validatorWith(endingOnTimer({ electionMs: 2500 }));
    const { verdict, reason } = await inVirtualTime(() => validator.testLinearizabilityViolations());
    expect([verdict, reason]).toEqual(['PASS', undefined]);
  });
});
