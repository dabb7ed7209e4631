import { expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { Random, type Value } from '../../../base/core/index.ts';
import { unlimitedBudget } from '../budget.ts';
import { type TestOperation, viewOf } from '../testing.ts';
import { kafka } from './kafka.ts';
import { faults, rightLog } from './testing-logs.ts';

const kindsOf = (operations: readonly TestOperation[]): readonly string[] =>
  kafka.check(viewOf(operations), unlimitedBudget).anomalies.map(({ kind }) => kind);

const SEEDS = byLevel({ test: 150, all: 1000 });

for (const form of ['jepsen', 'single'] as const) {
  test(`a right log with random producers and consumers is never accused (${form})`, () => {
    const verdicts = { pass: 0, violation: 0, unknown: 0, skip: 0 };
    for (let seed = 1; seed <= SEEDS; seed++) {
      const result = kafka.check(viewOf(rightLog(seed, form)), unlimitedBudget);
      verdicts[result.verdict]++;
      expect(result.anomalies, `seed ${seed}`).toEqual([]);
    }
    expect(verdicts).toMatchObject({ violation: 0, skip: 0 });
    expect(verdicts.pass).toBeGreaterThan(0.9 * SEEDS);
  });

  for (const [kind, plant] of Object.entries(faults)) {
    test(`a planted fault is found and named: ${kind} (${form})`, () => {
      let planted = 0;
      for (let seed = 1; seed <= SEEDS / 5; seed++) {
        const operations = rightLog(seed, form);
        if (!plant(operations, new Random(seed, kind))) continue;
        planted++;
        expect(kindsOf(operations), `seed ${seed}`).toContain(kind);
      }
      expect(planted).toBeGreaterThan(SEEDS / 25);
    });
  }
}

/** One operation after another; each by the process named. */
const recorded = (
  ...operations: readonly (readonly [process: number, f: string, argument: Value, result?: Value])[]
): readonly TestOperation[] =>
  operations.map(([process, f, argument, result], at) => ({
    process,
    f,
    argument,
    status: 'ok',
    ...(result === undefined ? {} : { result }),
    call: 2 * at,
    ret: 2 * at + 1,
  }));
const send = (process: number, value: number, offset: number) =>
  [process, 'send', [['send', 'x', value]], [['send', 'x', [offset, value]]]] as const;
const poll = (process: number, ...pairs: readonly (readonly [number, number])[]) =>
  [process, 'poll', [['poll']], [['poll', { x: pairs }]]] as const;

test('a consumer goes on where it stopped, unless a new assignment moves it or the service shares the logs out', () => {
  const sends = [send(0, 1, 0), send(0, 2, 1), send(0, 3, 2)] as const;
  const all = poll(2, [0, 1], [1, 2], [2, 3]);
  expect(kindsOf(recorded(...sends, all, poll(1, [0, 1]), poll(1, [2, 3])))).toEqual(['poll-skip']);
  expect(kindsOf(recorded(...sends, all, poll(1, [1, 2]), poll(1, [0, 1])))).toEqual(['nonmonotonic-poll']);
  expect(kindsOf(recorded(...sends, all, poll(1, [0, 1]), [1, 'assign', ['y']], [1, 'assign', ['x']], poll(1, [2, 3])))).toEqual([]);
  expect(kindsOf(recorded(...sends, all, poll(1, [0, 1]), [1, 'assign', ['x']], poll(1, [2, 3])))).toEqual(['poll-skip']);
  expect(
    kindsOf(recorded(...sends, all, [1, 'assign', ['x']], poll(1, [0, 1]), poll(1, [1, 2]), [1, 'assign', ['x']], poll(1, [0, 1]))),
  ).toEqual([]);
  const shared = recorded(...sends, all, [1, 'subscribe', ['x']], poll(1, [0, 1]), poll(1, [2, 3]));
  expect(kafka.check(viewOf(shared), unlimitedBudget)).toMatchObject({ verdict: 'pass', anomalies: [{ kind: 'poll-skip' }] });
});

test('what one process sends stands in its order; a transaction does not see what it is only sending', () => {
  expect(kindsOf(recorded(send(0, 1, 5), send(0, 2, 3), poll(1, [3, 2], [5, 1])))).toEqual(['nonmonotonic-send']);
  expect(kindsOf(recorded(send(0, 1, 5), send(2, 2, 3), poll(1, [3, 2], [5, 1])))).toEqual([]);
  const both: Value = [
    ['send', 'x', 1],
    ['send', 'x', 2],
  ];
  const backwards: Value = [
    ['send', 'x', [4, 1]],
    ['send', 'x', [2, 2]],
  ];
  expect(kindsOf(recorded([0, 'txn', both, backwards], poll(1, [2, 2], [4, 1])))).toEqual(['int-nonmonotonic-send']);
  const own: Value = [
    ['send', 'x', [0, 1]],
    ['poll', { x: [[0, 1]] }],
  ];
  expect(kindsOf(recorded([0, 'txn', [['send', 'x', 1], ['poll']], own]))).toEqual(['precommitted-read']);
});

test('committed offsets do not go back, and are none that nobody committed', () => {
  const commit = (process: number, offset: number) => [process, 'commit_offsets', { offsets: { x: offset } }] as const;
  const list = (offsets: { readonly [key: string]: number }) => [9, 'list_committed_offsets', { keys: ['x'] }, { offsets }] as const;
  const messages = [send(0, 1, 0), send(0, 2, 1), send(0, 3, 2), poll(1, [0, 1], [1, 2], [2, 3])] as const;
  expect(kindsOf(recorded(...messages, list({}), list({ x: 0 }), commit(1, 1), list({ x: 1 })))).toEqual([]);
  expect(kindsOf(recorded(...messages, commit(1, 0), commit(1, 2), list({ x: 0 })))).toEqual(['stale-commit']);
  expect(kindsOf(recorded(...messages, commit(1, 2), list({})))).toEqual(['stale-commit']);
  expect(kindsOf(recorded(...messages, commit(1, 2), commit(2, 0), list({ x: 0 })))).toEqual([]);
  expect(kindsOf(recorded(...messages, commit(1, 0), list({ x: 2 })))).toEqual(['unexpected-commit']);
});

test('a poll that was never answered may have got what is missing: unknown, not lost', () => {
  const operations = recorded(send(0, 1, 0), send(0, 2, 1), [3, 'poll', [['poll']]], poll(1, [1, 2]));
  const unanswered = operations.map((operation) => (operation.process === 3 ? { ...operation, status: 'info' as const } : operation));
  expect(kafka.check(viewOf(unanswered), unlimitedBudget)).toMatchObject({
    verdict: 'unknown',
    reason: expect.stringContaining('may have got'),
  });
  const answered = operations.filter(({ process }) => process !== 3);
  expect(kindsOf(answered)).toEqual(['lost-write']);
});
