import { expect, test } from 'vitest';
import type { Outcome } from '../../../../base/core/index.ts';
import { Ledger } from './ledger.ts';

type Written = readonly [node: string, beganMs: number, outcome?: Outcome];

/** The possible values of a key after these writes, which take 2 ms each. `seenBy` has returned the first value at 10 ms. */
function possible(linearizable: boolean, writes: readonly Written[], seenBy?: string): unknown[] {
  const ledger = new Ledger(linearizable);
  for (const [node, beganMs, outcome = 'ok'] of writes) ledger.end(ledger.begin(0, node, beganMs), outcome, beganMs + 2);
  if (seenBy !== undefined) ledger.seen(1, seenBy, 10);
  return [...ledger.possibleValues(0)];
}

const after = (second: Written): Written[] => [['a', 0], second];

test('in a linearizable store, a later write wins, and either of two overlapping ones', () => {
  expect([possible(true, after(['b', 3])), possible(true, after(['b', 1]))]).toEqual([[2], [1, 2]]);
});

test('in other stores, a later write through the same node wins unless both may have one time stamp', () => {
  expect([possible(false, after(['a', 7])), possible(false, after(['a', 3]))]).toEqual([[2], [1, 2]]);
});

test('a write through another node wins only if that node had seen the value, and clocks cannot explain it', () => {
  expect(possible(false, after(['b', 5000]), 'b')).toEqual([2]);
  expect(possible(false, after(['b', 5000]), 'c')).toEqual([1, 2]);
  expect(possible(false, after(['b', 500]), 'b')).toEqual([1, 2]);
});

test('a write with an unknown outcome may take effect late or never, and a failed one has no effect', () => {
  expect(possible(true, [['a', 0, 'info']])).toEqual([null, 1]);
  expect(possible(true, [['b', -50, 'info'], ...after(['a', 10, 'fail'])])).toEqual([1, 2]);
});
