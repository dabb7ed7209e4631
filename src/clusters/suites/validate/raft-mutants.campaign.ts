/** The validation suite on broken versions of Raft. */
import { expect, test } from 'vitest';
import { Raft } from '../../../protocols/raft/index.ts';
import { raftSubject } from '../../../protocols/raft/verify/index.ts';
import { simulatorTarget } from '../simulator-target.ts';
import { validate } from './index.ts';

const quick = { rerun: 'npx lightcone validate --seed 1', linearizability: { operations: 300, processes: 8 } };

test('mutants of Raft fail the suite', async () => {
  class EveryVote extends Raft {
    protected override mayGrantVote(): boolean {
      return true;
    }
  }
  class NoCheckQuorum extends Raft {
    protected override quorumActive(): boolean {
      return true;
    }
  }
  const failing = async (mutant: typeof Raft): Promise<string[]> => {
    const failed = new Set<string>();
    for (const seed of [1, 2, 3]) {
      const report = await validate(simulatorTarget(raftSubject({ raft: mutant }), 5, 'crashes'), { ...quick, seed });
      for (const result of report.results) if (result.verdict === 'FAIL') failed.add(result.test);
      if (failed.has('split_brain_prevention')) break;
    }
    return [...failed];
  };
  expect(await failing(EveryVote)).toContain('split_brain_prevention');
  expect(await failing(NoCheckQuorum)).toContain('split_brain_prevention');
});
