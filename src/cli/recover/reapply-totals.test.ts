import { expect, it } from 'vitest';
import type { ReapplyOutcome } from '../../production/recover/index.ts';
import { ReapplyTotals } from './reapply-totals.ts';

function totalsOf(...outcomes: Partial<ReapplyOutcome>[]) {
  const totals = new ReapplyTotals();
  for (const outcome of outcomes)
    totals.add({ node: 'a:1', database: 'shop', group: 1, transactions: [1], writes: 3, state: 'skipped', reason: null, ...outcome });
  return totals;
}

it('the headline begins with the transactions that are not put back, by cause', () => {
  const totals = totalsOf({ state: 'applied' }, {}, { cause: 'shared-number', transactions: [2, 3] });
  expect(totals.headline(false, 0).split('\n')).toEqual([
    'NOT put back: 3 of 4 transactions (2 with a number that both sides gave out, or may give out, 1 in conflict with the winner).',
    '1 transaction put back, 3 skipped.',
  ]);
});

it('the headline counts differences whose transactions are unknown', () => {
  expect(totalsOf({ transactions: [] }).headline(false, 1)).toContain(
    'NOT put back: 3 differences whose transactions are not known; what is only in the full copy (1 item below).',
  );
});

it('the headline has no warning if everything is put back', () => {
  expect(totalsOf({ state: 'applied' }).headline(false, 0)).toBe('1 transaction put back, 0 skipped.');
});
