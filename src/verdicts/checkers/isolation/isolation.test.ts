import { expect, test } from 'vitest';
import type { Value } from '../../../base/core/index.ts';
import { unlimitedBudget } from '../budget.ts';
import { checkers } from '../registry.ts';
import { type TestOperation, viewOf } from '../testing.ts';
import { noCounts } from '../testing-comparison.ts';
import { isolationAt } from './isolation.ts';
import { type Micro, transactionSample } from './testing-transactions.ts';

const txn = (process: number, call: number, ret: number, ...result: readonly Micro[]): TestOperation => {
  const argument = result.map(([f, key, value]): Micro => [f, key, f === 'r' ? null : value]);
  return { process, f: 'txn', argument, result, status: 'ok', call, ret };
};
const single = (process: number, call: number, f: 'read' | 'write', key: string, value: Value): TestOperation => {
  const seen = f === 'read' ? { result: value } : { argument: value };
  return { process, f, key, ...seen, status: 'ok', call, ret: call + 1 };
};
const named = ['read-committed', 'read-atomic', 'causal'] as const;

test('read committed allows reads that change within a transaction; read atomic does not', () => {
  const view = viewOf([txn(1, 0, 3, ['w', 'x', 1]), txn(2, 1, 2, ['r', 'x', null], ['r', 'x', 1])]);
  expect(named.map((level) => checkers[level].check(view, unlimitedBudget).verdict)).toEqual(['pass', 'violation', 'violation']);
});

test('of two reads of one key, an explanation names the one that saw the write', () => {
  const view = viewOf([txn(1, 0, 3, ['w', 'x', 1]), txn(2, 1, 2, ['r', 'x', null], ['r', 'x', 1])]);
  const { anomalies } = isolationAt('serializable').check(view, unlimitedBudget);
  expect(anomalies.map(({ message }) => message).join()).toContain('T1 read x=1 after T0 wrote x=1');
});

test('read committed and read atomic know no sessions; causal does', () => {
  const view = viewOf([txn(1, 0, 1, ['w', 'x', 1]), txn(1, 2, 3, ['r', 'x', null])]);
  expect(named.map((level) => checkers[level].check(view, unlimitedBudget).verdict)).toEqual(['pass', 'pass', 'violation']);
});

test('plain reads and writes are transactions of one operation', () => {
  const written = [single(1, 0, 'write', 'x', 1), single(1, 2, 'write', 'y', 2), single(2, 4, 'read', 'y', 2)];
  const verdicts = (seen: Value): readonly string[] => {
    const view = viewOf([...written, single(2, 6, 'read', 'x', seen)]);
    return named.map((level) => checkers[level].check(view, unlimitedBudget).verdict);
  };
  expect([verdicts(1), verdicts(null), verdicts(3)]).toEqual([
    ['pass', 'pass', 'pass'],
    ['pass', 'pass', 'violation'],
    ['violation', 'violation', 'violation'],
  ]);
});

test.each(named)('the check %s and the level of that name say the same of every history', (level) => {
  for (let seed = 1; seed <= 500; seed++) {
    const { operations } = transactionSample(seed, seed % 2 === 0, noCounts());
    const view = viewOf(operations);
    expect(checkers[level].check(view, unlimitedBudget), `seed ${seed}`).toEqual(isolationAt(level).check(view, unlimitedBudget));
  }
});

const at = (level: string, ...operations: readonly TestOperation[]) => isolationAt(level).check(viewOf(operations), unlimitedBudget);

test('a snapshot that is older than what had completed before breaks strong snapshot isolation alone (blind writes)', () => {
  const stale = [txn(1, 0, 1, ['w', 'x', 1]), txn(2, 2, 3, ['w', 'x', 2]), txn(3, 4, 5, ['r', 'x', 1])];
  expect(at('strong-snapshot-isolation', ...stale).verdict).toBe('violation');
  expect(at('strong-session-snapshot-isolation', ...stale).verdict).toBe('pass');
});

test('appends that nobody read are tried in every order, and the story tells why none will do', () => {
  const skew = [txn(1, 0, 3, ['append', 'x', 1], ['r', 'y', null]), txn(2, 1, 2, ['r', 'x', null], ['append', 'x', 2], ['append', 'y', 3])];
  const result = at('snapshot-isolation', ...skew);
  expect(result.verdict).toBe('violation');
  expect(result.anomalies[0]).toMatchObject({ kind: 'G-single', operations: [0, 1] });
  expect(result.counterexample?.story.slice(2)).toEqual([
    'T1 appended 2 to x before T0 appended 1 to x; the other way round T1 read x=null and missed that T0 appended 1 to x; T0 appended 1 to x before T1 appended 2 to x; so T1 would come before itself',
    'T0 read y=null and missed that T1 appended 3 to y',
    'T1 appended 2 to x before T0 appended 1 to x',
    'G-single, which snapshot-isolation forbids; it rules out consistent-view, and all that is stronger; the history keeps at most causal',
  ]);
  expect(at('read-atomic', ...skew).verdict).toBe('pass');
});
