import { expect, it } from 'vitest';
import type { CanaryOperation, Observation } from '../polling/observation.ts';
import { healthy } from '../testing.ts';
import { ObjectiveWatch, usualObjective } from './objective.ts';
import { Visibility } from './visibility.ts';

const operation = (f: 'write' | 'read', value: number | null, calledMs: number, more: Partial<CanaryOperation> = {}): CanaryOperation => ({
  f,
  value,
  calledMs,
  node: 'a',
  outcome: 'ok',
  answeredMs: calledMs + 10,
  ...more,
});

it('a write is late if a read that began after the limit shows an older value', () => {
  const decided = (...operations: readonly CanaryOperation[]): unknown => new Visibility(500).take(operations, 100_000);
  const writes = [operation('write', 1, 0), operation('write', 2, 1000)];
  expect(decided(...writes, operation('read', 2, 1600))).toEqual({ writes: 2, missed: 0 });
  expect(decided(...writes, operation('read', 1, 1500), operation('read', 2, 1600))).toEqual({ writes: 2, missed: 0 });
  expect(decided(...writes, operation('read', 1, 1600), operation('read', 2, 1600))).toEqual({ writes: 2, missed: 1 });
  expect(decided(...writes, operation('read', null, 1600))).toEqual({ writes: 2, missed: 2 });
});

it('what nobody read, refused or left open is not counted, but an open write may be read', () => {
  const visibility = new Visibility(500);
  const open = operation('write', 3, 2000, { outcome: 'info' });
  const refused = operation('write', 2, 1000, { outcome: 'fail' });
  expect(visibility.take([operation('write', 1, 0), refused, open], 3000)).toEqual({ writes: 0, missed: 0 });
  expect(visibility.take([operation('read', 3, 4000)], 5010)).toEqual({ writes: 1, missed: 0 });
  expect(new Visibility(500).take([operation('write', 1, 0)], 10_000)).toEqual({ writes: 0, missed: 0 });
});

/** A write and a read each second; every `nth` read shows the value before. */
function burnAfter(seconds: number, nth: number): { readonly [window: string]: number } {
  const watch = new ObjectiveWatch();
  let last: Observation = healthy(0);
  for (let second = 1; second <= seconds; second++) {
    const atMs = second * 1000;
    const read = operation('read', second % nth === 0 ? second - 1 : second, atMs + 600);
    last = watch.judged(healthy(atMs + 999, { operations: [operation('write', second, atMs), read] }));
  }
  const burns = last.measures.filter(({ name }) => name === 'error_budget_burn');
  return Object.fromEntries(burns.map(({ labels: { window = '' }, value }) => [window, value]));
}

it('the budget burns by the share of late writes, and a few at the start are no trend', () => {
  const { '1h': hour = 0, '3d': days = 0 } = burnAfter(3700, 50);
  expect(Math.abs(hour - 20)).toBeLessThan(4);
  expect(days).toBeLessThan(1);
  expect(burnAfter(120, 50)['1h']).toBeLessThan(1);
  expect(burnAfter(3700, 5000)['1h']).toBe(0);
});

/** The burn of the last hour after `seconds`, if the server `b` misses every write from `firstSecond` on. Before that, none is written. */
function burnOfMisses(watch: ObjectiveWatch, firstSecond: number, seconds: number): number | undefined {
  let last = healthy(0);
  for (let second = 1; second <= seconds; second++) {
    const both = [operation('write', second, 1000 * second), operation('read', null, 1000 * second + 600, { node: 'b' })];
    last = watch.judged(healthy(1000 * second + 999, { operations: second < firstSecond ? [] : both }));
  }
  return last.measures.find(({ labels }) => labels.window === '1h')?.value;
}

it('the first late writes do not page, however long the canary was idle before', () => {
  expect(burnOfMisses(new ObjectiveWatch(), 1, 10)).toBeLessThan(2);
  expect(burnOfMisses(new ObjectiveWatch(), 3601, 3610)).toBeLessThan(2);
  expect(burnOfMisses(new ObjectiveWatch(), 1, 70)).toBeGreaterThan(14.4);
});

it('reads at a silenced server use up no budget', () => {
  expect(burnOfMisses(new ObjectiveWatch(usualObjective, [{ node: 'b' }]), 1, 70)).toBe(0);
});

it('without canaries there is nothing to judge', () => {
  const observation = healthy(0);
  expect(new ObjectiveWatch().judged(observation)).toBe(observation);
});
