import { expect, test } from 'vitest';
import type { Checker } from '../checker.ts';
import { checkers, unlimitedBudget } from '../index.ts';
import { viewOf } from '../testing.ts';
import { convergesByDefinition, drawSteps, isCausalByDefinition, recordsOf, type TestStep } from './testing-replicas.ts';

const { 'strong-eventual-consistency': converges, 'causal-order': isCausal } = checkers;
const judge = (checker: Checker, steps: readonly TestStep[]) => checker.check(viewOf([], { records: recordsOf(steps) }), unlimitedBudget);

test.each([
  [converges, convergesByDefinition],
  [isCausal, isCausalByDefinition],
] as const)('$name agrees with its definition on random histories', (checker, definition) => {
  const seen = { pass: 0, violation: 0, unknown: 0 };
  for (let seed = 1; seed <= 6000; seed++) {
    const steps = drawSteps(seed);
    const holds = definition(steps);
    const expected = holds === null ? 'unknown' : holds ? 'pass' : 'violation';
    const { verdict } = judge(checker, steps);
    if (verdict !== expected) throw new Error(`seed ${seed}: ${verdict}, by definition ${expected}\n${JSON.stringify(steps, null, 1)}`);
    seen[expected]++;
  }
  for (const count of Object.values(seen)) expect(count).toBeGreaterThan(300);
});

const phone = (step: TestStep['step']): TestStep => ({ replica: 'phone', step });
const laptop = (step: TestStep['step']): TestStep => ({ replica: 'laptop', step });

test('both name the replicas, the changes and what is wrong', () => {
  const steps = [phone({ made: 'p1', shows: 1 }), phone({ made: 'p2', shows: 2 }), laptop({ received: ['p2'], shows: 1 })];
  expect(judge(isCausal, steps).anomalies).toMatchObject([
    { kind: 'effect-before-cause', message: 'laptop received p2 before p1, which phone knew when it made p2' },
  ]);
  expect(judge(converges, [...steps, laptop({ received: ['p1'], shows: 1 })]).anomalies).toMatchObject([
    { kind: 'replicas-differ', message: 'phone shows 2 and laptop 1, and both know p2, p1' },
  ]);
});

test('a change that was lost before anybody heard of it may give its name to another one', () => {
  const lost = [phone({ made: 'p1', shows: 1 }), phone({ kept: [], shows: 0 }), phone({ made: 'p1', shows: 7 })];
  expect(judge(converges, [...lost, laptop({ received: ['p1'], shows: 7 })]).verdict).toBe('pass');
  expect(judge(converges, [...lost, laptop({ received: ['p1'], shows: 1 })]).verdict).toBe('violation');
});

test('data of two subjects is not compared, a trace without such beliefs is skipped, and a step of no kind is refused', () => {
  const [first, second] = recordsOf([phone({ made: 'x', shows: 1 }), laptop({ received: ['x'], shows: 2 })]);
  const view = viewOf([], { records: [first, { ...second, subject: 'other' }] as never });
  expect(converges.check(view, unlimitedBudget).verdict).toBe('unknown');
  expect(isCausal.check(viewOf([]), unlimitedBudget).verdict).toBe('skip');
  expect(() => judge(isCausal, [phone({})])).toThrow(/LC_HISTORY_OPERATION|needs one of "made"/);
});
