/** Transactions of reads, writes and appends `[f, key, value]`. Each step sees what the steps before it did. */
import type { Value } from '../../core/index.ts';
import { type Asked, expectForm, type Procedures, type Returned, type Store } from './service.ts';

type Step = readonly [f: string, key: Value, value: Value];

const read = (store: Pick<Store, 'get'>, [f, key]: Step): Value => [f, key, store.get(String(key))];

function take(store: Store, step: Step): Value {
  const [f, key, value] = step;
  if (f === 'r') return read(store, step);
  const name = String(key);
  const before = f === 'append' ? (store.get(name) ?? []) : [];
  expectForm(Array.isArray(before));
  store.put(name, f === 'append' ? [...before, value] : value);
  return step;
}

function stepsOf({ value }: Asked, allowed: readonly string[]): readonly Step[] {
  const isStep = (step: Value): boolean => Array.isArray(step) && allowed.includes(step[0]) && step.length >= (step[0] === 'r' ? 2 : 3);
  expectForm(Array.isArray(value) && value.every(isStep));
  return value as unknown as readonly Step[];
}

export const transactions: Procedures = {
  /** A transaction that only reads. */
  reads: { txn: (store, asked): Returned => ['ok', stepsOf(asked, ['r']).map((step) => read(store, step))] },
  changes: { txn: (store, asked): Returned => ['ok', stepsOf(asked, ['r', 'w', 'append']).map((step) => take(store, step))] },
};
