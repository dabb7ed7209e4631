import { expect, it } from 'vitest';
import { checkers, unlimitedBudget } from '../../../verdicts/checkers/index.ts';
import { readTrace } from '../../../verdicts/trace/index.ts';
import { outcomeInWords, runCounts } from './run-counts.ts';

const txn = (process: number, type: string, steps: string): string =>
  ['invoke', type].map((phase) => `{:process ${process}, :type :${phase}, :f :txn, :value [${steps}]}\n`).join('');

function outcome(history: string): string {
  const view = readTrace(history, { source: 'in' });
  const checks = (['read-atomic', 'read-committed'] as const).map((check) => ({
    check,
    result: checkers[check].check(view, unlimitedBudget),
    durationMs: 0,
  }));
  return outcomeInWords(runCounts(view, 'dirty-reads', checks));
}

it('counts an anomaly once, although two checks find it', () => {
  const reads = txn(1, 'ok', '[:r 1 1]').repeat(3);
  expect(outcome(txn(0, 'fail', '[:w 1 1]') + reads)).toBe('at least 3 anomalies in 3 acknowledged operations');
  expect(outcome(txn(0, 'ok', '[:w 1 1]') + reads)).toBe('0 anomalies in 4 acknowledged operations');
});

it('counts a fractured read whose versions have no known order', () => {
  const writes = txn(0, 'ok', '[:w 1 1] [:w 2 1]') + txn(1, 'ok', '[:w 1 2] [:w 2 2]');
  expect(outcome(writes + txn(2, 'ok', '[:r 1 1] [:r 2 2]'))).toBe('at least 1 anomaly in 3 acknowledged operations');
});
