import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { protocolNamed } from '../../src/cli/testing.ts';
import { systemNamed } from '../../src/clusters/adapters/index.ts';
import { checkFits, readScenarioFile } from '../../src/clusters/suites/index.ts';
import { judgeScenario } from '../../src/simulator/node/index.ts';
import { root } from '../../tools/modules.ts';

const raft = protocolNamed('raft');
const folder = join(root, 'examples', 'scenarios');

describe('the example scenarios', () => {
  it.each(readdirSync(folder).filter((name) => name.endsWith('.yaml')))('%s holds on the simulator, and fits etcd', async (name) => {
    const scenario = await readScenarioFile(join(folder, name));
    expect(judgeScenario(scenario, raft.subject()).verdict).toBe('pass');
    expect(() => checkFits(systemNamed('etcd'), scenario)).not.toThrow();
  });

  // Without the invariants of Raft: only what clients saw tells.
  it.each([
    ['retry-applied-twice', 'queue-slow-network', 'total-queue', 1, { attemptMs: 10 }],
    ['retry-applied-twice', 'counter-one-way', 'durability', 1, { attemptMs: 10 }],
    ['follower-reads-alone', 'transactions-leader-cut-off', 'isolation', 3, {}],
  ] as const)('the mutant %s breaks what %s promises', async (mutant, name, check, seed, settings) => {
    const scenario = { ...(await readScenarioFile(join(folder, `${name}.yaml`))), seed, settings };
    const verdict = (id?: string) =>
      judgeScenario(scenario, raft.subject(id, true)).checks.find((judged) => judged.check === check)?.result.verdict;
    expect([verdict(), verdict(mutant)]).toEqual(['pass', 'violation']);
  });
});
