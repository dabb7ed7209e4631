/** For tests: isolation against its definitions on many small random histories, every level of each, verdict by verdict. */
import { unlimitedBudget } from '../budget.ts';
import type { CheckResult } from '../checker.ts';
import { type TestOperation, viewOf } from '../testing.ts';
import { type Counts, noCounts, testsSomething } from '../testing-comparison.ts';
import { checkIsolation } from './isolation.ts';
import { isolationLevels } from './levels.ts';
import { levelsThatHold } from './testing-definitions.ts';
import { transactionSample } from './testing-transactions.ts';
import type { TransactionModel } from './transactions.ts';

/** Compares `count` histories at every level; throws with the seed at the first disagreement, and where a level is not decided. */
export function compareIsolation(model: TransactionModel, firstSeed: number, count: number): Counts {
  const counts: Counts = { ...noCounts(), judgements: 0 };
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const { operations, kind } = transactionSample(seed, model === 'list-append', counts);
    const expected = levelsThatHold(operations, model === 'list-append');
    const view = viewOf(operations, { header: { model } });
    const tested = testsSomething(operations);
    for (const level of isolationLevels) {
      const result = checkIsolation(view, { level, budget: unlimitedBudget });
      counts.judgements = (counts.judgements as number) + 1;
      const why = wrong(result, expected.has(level), kind === 'legal', tested);
      if (why !== null) throw new Error(`${model} at ${level}, seed ${seed} (${kind}): ${why}\n${shown(operations, result)}`);
      if (result.verdict !== 'violation') continue;
      counts.violations++;
      counts.counterexamples++;
    }
  }
  return counts;
}

function wrong({ verdict, counterexample }: CheckResult, holds: boolean, legal: boolean, tested: boolean): string | null {
  if (legal && !holds) return 'the definition rejects a history that is legal by construction';
  if (!tested) return verdict === 'unknown' ? null : `nothing succeeded, and the checker says ${verdict}`;
  if (verdict !== (holds ? 'pass' : 'violation'))
    return `by definition it ${holds ? 'holds' : 'does not hold'}, the checker says ${verdict}`;
  return verdict === 'violation' && (counterexample?.story.length ?? 0) === 0 ? 'a violation without counterexample' : null;
}

const shown = (operations: readonly TestOperation[], result: CheckResult): string =>
  [...operations.map((operation) => JSON.stringify(operation)), JSON.stringify(result, null, 1)].join('\n');
