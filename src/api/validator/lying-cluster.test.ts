import { describe, expect, test, vi } from 'vitest';
import { inVirtualTime, sleep } from '../../../test/support/virtual-time.ts';
import type { ConsensusAnswer, PartialCluster } from '../../clusters/suites/index.ts';
import { ConsensusTestFramework, DistributedKnowledgeValidator } from './index.ts';

const never = (): Promise<never> => new Promise(() => undefined);

interface Attempt {
  /** Counts from 1. */
  readonly number: number;
  readonly proposal: string;
  readonly honest: string[];
  readonly correct: ConsensusAnswer & Required<Pick<ConsensusAnswer, 'received'>>;
}

const all = (nodes: readonly string[], value: unknown) => Object.fromEntries(nodes.map((node) => [node, value]));

/** The honest nodes decide the proposal, and each liar tells each of them something else. `answer` changes what is reported. */
function lyingCluster(answer: (attempt: Attempt) => unknown = ({ correct }) => correct, nodes = ['a', 'b', 'c', 'd']) {
  const [lying, calls] = [new Set<string>(), [] as string[]];
  let number = 0;
  return {
    nodes,
    lying,
    calls,
    configureByzantineBehavior(node: string): unknown {
      calls.push(`lie ${node}`);
      return lying.add(node);
    },
    restoreNormalBehavior(node: string): unknown {
      calls.push(`restore ${node}`);
      return lying.delete(node);
    },
    attemptConsensus(proposal: string, honest: string[]) {
      calls.push(`ask ${honest.join('')}`);
      const received = honest.flatMap((node) => nodes.map((from) => ({ node, from, value: lying.has(from) ? `for ${node}` : proposal })));
      return answer({ number: ++number, proposal, honest, correct: { decisions: all(honest, proposal), received } }) as ConsensusAnswer;
    },
  };
}

const rotating = (cluster: PartialCluster, count = 1) =>
  inVirtualTime(() => new DistributedKnowledgeValidator(cluster).testByzantineFaultTolerance(count));
const named = (cluster: PartialCluster, liars = ['d']) =>
  inVirtualTime(() => new ConsensusTestFramework(cluster).testByzantineTolerance(liars));

describe('a pass', () => {
  test('every node lies in turn, and is restored before the next', async () => {
    const cluster = lyingCluster();
    expect(await rotating(cluster)).toMatchObject({
      verdict: 'PASS',
      target: 'the cluster (running, 4 nodes)',
      consensusAttempts: 10,
      successfulConsensus: 10,
      attemptsWithLies: 10,
      notTested: ['competing proposals: no attempt had `validValues`'],
    });
    const liars = cluster.calls.filter((call) => call.startsWith('lie')).map((call) => call.slice(-1));
    expect(cluster.calls).toEqual(liars.flatMap((liar) => [`lie ${liar}`, `ask ${'abcd'.replace(liar, '')}`, `restore ${liar}`]));
    expect(liars.slice(0, 4).toSorted()).toEqual(cluster.nodes);
  });

  test.each<[string, (attempt: Attempt) => unknown]>([
    [
      'a Map of Buffers',
      ({ correct, honest, proposal }) => ({ ...correct, decisions: new Map(honest.map((node) => [node, Buffer.from(proposal)])) }),
    ],
    ["a liar's own decision", ({ correct }) => ({ ...correct, decisions: { ...all([...'abcd'], 'forged'), ...correct.decisions } })],
    [
      'one of `validValues`',
      ({ correct, honest, number }) => (number > 1 ? { ...correct, decisions: all(honest, 'no'), validValues: ['no'] } : correct),
    ],
    ['two attempts without consensus', ({ correct, number }) => (number > 2 ? correct : never())],
  ])('allows %s', async (_what, answer) => {
    const { verdict, reason } = await rotating(lyingCluster(answer));
    expect([verdict, reason]).toEqual(['PASS', undefined]);
  });

  test.each([
    ['PASS', null],
    ['FAIL', 'decided'],
  ])('an earlier proposal gives %s if its own attempt was %s', async (expected, outcome) => {
    let first = '';
    const cluster = lyingCluster(({ correct, number, proposal, honest }) => {
      if (number === 1) first = proposal;
      if (number === 1 && outcome === null) return null;
      return number === 2 ? { ...correct, decisions: all(honest, first) } : correct;
    });
    expect((await rotating(cluster)).verdict).toBe(expected);
  });

  test('names the liars whose lies nobody received', async () => {
    const cluster = lyingCluster(({ correct }) => ({ ...correct, received: correct.received.filter(({ from }) => from !== 'b') }));
    expect((await rotating(cluster)).notTested).toContain('lies of b: the honest nodes received no conflicting statements from them');
  });
});

describe.each([
  ['testByzantineFaultTolerance', rotating],
  ['testByzantineTolerance', named],
] as const)('%s', (_name, run) => {
  test.each<[string, (attempt: Attempt) => unknown, RegExp]>([
    [
      'one disagreement, even between valid values and without a proven lie',
      ({ correct, honest, proposal, number }) =>
        number === 2
          ? { decisions: { ...all(honest.slice(0, 1), proposal), ...all(honest.slice(2), 'no') }, validValues: ['no'] }
          : correct,
      /^with [a-d] set to lie, honest nodes disagree: [a-d] decided 'lightcone_\w+', [a-d] decided 'no'$/,
    ],
    [
      'one agreement on a value that nobody proposed',
      ({ correct, honest, number }) => (number === 2 ? { ...correct, decisions: all(honest, 'forged') } : correct),
      /decided 'forged', which is neither the proposal 'lightcone_\w+' nor in `validValues`$/,
    ],
  ])('fails on %s', async (_what, answer, reason) => {
    expect(await run(lyingCluster(answer))).toMatchObject({
      verdict: 'FAIL',
      violated: ['byzantine-tolerance'],
      reason: expect.stringMatching(reason),
    });
  });

  const withReceived =
    (change: (received: Attempt['correct']['received'], honest: string[]) => unknown) =>
    ({ correct, honest }: Attempt) => ({ ...correct, received: change(correct.received, honest) });
  test.each<[string, (attempt: Attempt) => unknown, string]>([
    ['a bare true', () => true, '`attemptConsensus` returned true, not { decisions'],
    ['true for each node', ({ correct, honest }) => ({ ...correct, decisions: all(honest, true) }), 'not the value that this node decided'],
    [
      'one decision that is not a value',
      ({ correct, honest, number }) => (number === 1 ? { ...correct, decisions: all(honest, { forged: 1 }) } : correct),
      'returned { forged: 1 } for',
    ],
    [
      'one `validValues` that is not a list',
      ({ correct, number }) => (number === 1 ? { ...correct, validValues: 'no' } : correct),
      "must be a list, not 'no'",
    ],
    ['an error', () => Promise.reject(new Error('no quorum')), '`attemptConsensus` failed: no quorum'],
    ['a call that hangs', never, 'no answer within 10000 ms'],
    [
      'a node that does not decide',
      ({ correct, honest, proposal }) => ({ ...correct, decisions: all(honest.slice(1), proposal) }),
      'did not decide',
    ],
    ['three attempts without consensus', ({ correct, number }) => (number > 3 ? correct : null), 'returned null'],
    [
      'decisions that are never the proposal',
      ({ correct, honest }) => ({ ...correct, decisions: all(honest, 'no'), validValues: ['no'] }),
      'no attempt decided its proposal',
    ],
    ['no record of messages', withReceived(() => undefined), 'no lie was shown'],
    [
      'messages on different topics',
      withReceived((received) => received.map((each) => ({ ...each, topic: each.node }))),
      'no lie was shown',
    ],
    [
      'messages of honest nodes that differ too',
      withReceived((received) => received.map((each) => ({ ...each, value: each.node }))),
      'no lie was shown',
    ],
    [
      'messages that did not arrive',
      withReceived((received, [first]) => received.map((each) => (each.node === first ? each : { ...each, value: null }))),
      'no lie was shown',
    ],
    [
      "a liar's own record",
      withReceived((received, [first]) => received.map((each) => ({ ...each, node: each.node === first ? first : each.from }))),
      'no lie was shown',
    ],
  ])('is undecided by %s', async (_what, answer, reason) => {
    expect(await run(lyingCluster(answer))).toMatchObject({ verdict: 'UNKNOWN', reason: expect.stringContaining(reason) });
  });

  test('is undecided if the call that should make a node lie does nothing', async () => {
    const result = await run({ ...lyingCluster(), configureByzantineBehavior: () => undefined });
    expect(result).toMatchObject({ verdict: 'UNKNOWN', attemptsWithLies: 0, reason: expect.stringContaining('no lie was shown') });
  });

  test.each([
    ['throws', () => Promise.reject(new Error('denied')), 'denied'],
    ['hangs', never, 'no answer within 30000 ms'],
  ])('restores a node after a `configureByzantineBehavior` that %s', async (_what, configureByzantineBehavior, said) => {
    const cluster = lyingCluster();
    const { verdict, reason } = await run({ ...cluster, configureByzantineBehavior });
    expect([verdict, reason]).toEqual(['UNKNOWN', `\`configureByzantineBehavior\` failed: ${said}`]);
    expect(cluster.calls).toEqual([expect.stringMatching(/^restore/)]);
  });

  test('is skipped with too few nodes, or without a way to restore the liars', async () => {
    const { restoreNormalBehavior: _, ...cluster } = lyingCluster();
    expect([await run(lyingCluster(undefined, ['a', 'b', 'd'])), await run(cluster), cluster.calls]).toMatchObject([
      { verdict: 'SKIP', reason: 'Need 4 nodes for 1 Byzantine failures, have 3' },
      { verdict: 'SKIP', reason: 'the cluster has no `restoreNormalBehavior` function' },
      [],
    ]);
  });
});

test('consensus only in the attempts without lies is undecided', async () => {
  const cluster = lyingCluster(({ correct, number }) => (number === 1 ? { ...correct, decisions: {} } : { decisions: correct.decisions }));
  expect(await rotating(cluster)).toMatchObject({
    verdict: 'UNKNOWN',
    successRate: 0.9,
    reason: expect.stringContaining('without a proven lie'),
  });
});

test('with two liars, one proven liar is not enough', async () => {
  const onlyF = ({ correct }: Attempt) => ({ ...correct, received: correct.received.filter(({ from }) => from !== 'g') });
  const results = [
    await named(lyingCluster(undefined, [...'abcdefg']), ['f', 'g']),
    await named(lyingCluster(onlyF, [...'abcdefg']), ['f', 'g']),
  ];
  expect(results.map(({ verdict }) => verdict)).toEqual(['PASS', 'UNKNOWN']);
});

test('a reason hides the passwords of addresses', async () => {
  const addresses = [...'abcd'].map((host) => `redis://me:secret@${host}`);
  const cluster = lyingCluster(({ honest }) => ({ decisions: Object.fromEntries(honest.map((node) => [node, node])) }), addresses);
  const { reason } = await named(cluster, addresses.slice(3));
  expect(reason).toMatch(/^with redis:\/\/\*\*\*@d set to lie, honest nodes disagree/);
  expect(reason).not.toContain('secret');
});

describe('lies during a partition', () => {
  function partitioned(answer: (attempt: Attempt) => unknown) {
    const cluster = lyingCluster((attempt) => (attempt.number === 2 ? answer(attempt) : attempt.correct));
    return { ...cluster, partition: (groups: string[][]) => cluster.calls.push(groups.join('|')), heal: () => cluster.calls.push('heal') };
  }

  test('the cluster need not decide before the heal', async () => {
    const cluster = partitioned(({ correct }) => sleep(3000).then(() => correct));
    expect(await named(cluster)).toMatchObject({
      verdict: 'PASS',
      consensusAchieved: true,
      notTested: [expect.stringMatching(/^competing/)],
    });
    expect(cluster.calls).toEqual(['lie d', 'ask abc', 'a,b|c,d', 'ask abc', 'heal', 'ask abc', 'ask abc', 'restore d']);
    expect((await named(partitioned(() => null))).verdict).toBe('PASS');
  });

  test('sides that decide differently fail', async () => {
    const cluster = partitioned(({ proposal }) => ({ decisions: { a: proposal, c: 'no' }, validValues: ['no'] }));
    expect(await named(cluster)).toMatchObject({ verdict: 'FAIL', consensusAchieved: false });
  });

  test('a partition that stops nobody is reported, and one that fails is undecided', async () => {
    expect((await named(partitioned(({ correct }) => correct))).notTested?.[0]).toContain('the partition may have had no effect');
    const failing = { ...lyingCluster(), partition: () => Promise.reject(new Error('denied')), heal: () => undefined };
    expect(await named(failing)).toMatchObject({ verdict: 'UNKNOWN', reason: '`partition` failed: denied' });
  });

  test('an abort heals the partition and restores the liar at once', async () => {
    const [cluster, stop] = [partitioned(never), new AbortController()];
    const tookMs = await inVirtualTime(async () => {
      setTimeout(() => stop.abort(), 500);
      const test = new ConsensusTestFramework(cluster, { signal: stop.signal }).testByzantineTolerance();
      await expect(test).rejects.toMatchObject({ code: 'LC_INTERRUPTED' });
      return performance.now();
    });
    expect([cluster.calls.slice(-3), tookMs]).toEqual([['ask abc', 'heal', 'restore d'], 500]);
  });

  test('an error names both a heal and a restoration that keep failing', async () => {
    const fail = () => Promise.reject(new Error('denied'));
    await expect(named({ ...partitioned(() => null), heal: fail, restoreNormalBehavior: fail })).rejects.toMatchObject({
      code: 'LC_ENVIRONMENT',
      message: expect.stringMatching(/may still be partitioned.*`restoreNormalBehavior` failed 3 times: denied; d may still lie/),
    });
  });
});

test('`makeByzantine` without `restoreNormalBehavior` warns, and later tests do not take the liar for honest', async () => {
  const cluster = lyingCluster();
  class Framework extends ConsensusTestFramework {
    makeByzantine = cluster.configureByzantineBehavior;
    attemptConsensus = cluster.attemptConsensus;
    performWrite = never;
    performRead = never;
  }
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const framework = new Framework(cluster.nodes);
  expect(await framework.testByzantineTolerance(['d'])).toMatchObject({ verdict: 'PASS', target: 'Framework (running, 4 nodes)' });
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/^d still lies: .*`restoreNormalBehavior`/), 'LightconeWarning']]);
  const skipped = { verdict: 'SKIP', reason: expect.stringMatching(/^an earlier test left d lying: .*`restoreNormalBehavior`/) };
  expect([await framework.testByzantineTolerance(['a']), await framework.testEventualConsistencyConvergence()]).toMatchObject([
    skipped,
    skipped,
  ]);
});
