import { expect, test } from 'vitest';
import { ConsensusTestFramework, DistributedKnowledgeValidator } from './index.ts';

// `n2` is the simulator's own name for another of these nodes.
const names = ['n2', 'berlin', 'db_3', 'node-9'];

test('a list of names is a simulated Raft cluster with those names, and the result says so', async () => {
  const result = await new DistributedKnowledgeValidator(names).testSplitBrainPrevention([[['n2']]]);
  expect(result).toMatchObject({
    verdict: 'PASS',
    target: 'raft (simulated, 4 nodes)',
    notTested: expect.arrayContaining([expect.stringMatching(/^any real server: n2, berlin, db_3, node-9 were simulated/)]),
    scenarioDetails: [{ partitionGroups: [['n2'], ['berlin', 'db_3', 'node-9']], minorityAnswers: { ok: 0 } }],
  });
});

test('the Byzantine tests simulate PBFT on a list of names', async () => {
  const result = await new ConsensusTestFramework(names).testByzantineTolerance(['berlin']);
  expect(result).toMatchObject({ verdict: 'PASS', target: 'pbft (simulated, 4 nodes)', byzantineNodes: ['berlin'] });
});

test('a violation names the nodes as the list does', async () => {
  const { reason } = await new DistributedKnowledgeValidator(['a', 'b', 'c', 'd', 'e']).testByzantineFaultTolerance(2);
  expect(reason).toMatch(/found violation: .*: [a-e] /);
  expect(reason).not.toMatch(/\bn\d\b/);
});

test.each([[[]], [['a', 'a']], [['a', 'leader']], [['db1.internal']], [['redis://me:secret@a']], [[1, 2]]])(
  'the list %j is refused with its value',
  async (list) => {
    const test = new DistributedKnowledgeValidator(list as string[]).testLinearizabilityViolations();
    await expect(test).rejects.toMatchObject({
      code: 'LC_USAGE',
      message: expect.stringMatching(/, not \[(?!.*secret).*\]\. A list of names/),
    });
  },
);
