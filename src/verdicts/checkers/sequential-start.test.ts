import { expect, test } from 'vitest';
import { Random } from '../../base/core/index.ts';
import { budgetOf } from './budget.ts';
import { checkOperations } from './check-operations.ts';
import type { RecordedOperation } from './recorded-operation.ts';

/** 99 operations of a queue with few different values, and then a dequeue of the newest element. */
function queueHistory(): { readonly operations: RecordedOperation[]; readonly items: readonly number[] } {
  const random = new Random(1, 'queue');
  const items: number[] = [];
  const at = (i: number) => ({ client: 1, from: 10 * i, to: 10 * i + 5 });
  const operations = Array.from({ length: 99 }, (_, i): RecordedOperation => {
    if (items.length > 3 && i < 98) return { ...at(i), f: 'dequeue', answer: items.shift() as number };
    items.push(i === 98 ? ((items[0] as number) + 1) % 3 : random.below(3));
    return { ...at(i), f: 'enqueue', value: items.at(-1) as number };
  });
  return { operations: [...operations, { ...at(99), f: 'dequeue', answer: items.at(-1) as number }], items };
}

test('the first wrong answer of 100 sequential operations is shown alone, with the state before it', () => {
  const { operations, items } = queueHistory();
  const { counterexample, stats } = checkOperations(operations, { model: 'queue' });
  expect(counterexample?.operations).toEqual([99]);
  expect(counterexample?.story.at(-1)).toContain(`the 99 operations before it, which ran one after the other, is ${JSON.stringify(items)}`);
  expect([stats.minimal, (stats.steps as number) < 100_000]).toEqual([1, true]);
});

test('operations that overlap are not said to have run one after the other', () => {
  const operations = queueHistory().operations.map((operation, i) => (i === 0 ? { ...operation, client: 2, to: 12 } : operation));
  const { verdict, counterexample } = checkOperations(operations, { model: 'queue', budget: budgetOf({ steps: 20_000 }) });
  expect([verdict, counterexample?.story.at(-1)]).toEqual(['violation', expect.not.stringContaining('one after the other')]);
});
