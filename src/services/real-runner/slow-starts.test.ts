import { expect, it } from 'vitest';
import { describeSlowStarts, mustConfirmNow } from './slow-starts.ts';

it('with slow startup, a search delays confirmation until little more than one restart fits in the time left', () => {
  expect([230_000, 140_000].map((timeLeftMs) => mustConfirmNow(timeLeftMs, 130_000, 128_000, 1))).toEqual([false, true]);
});

it('findings are confirmed in the last quarter of the time, even if a restart is quick', () => {
  expect([130_000, 110_000].map((timeLeftMs) => mustConfirmNow(timeLeftMs, 480_000 - timeLeftMs, 500, 1))).toEqual([false, true]);
});

it('describeSlowStarts adds a note only if startup took most of the search time', () => {
  const starts = { count: 3, totalMs: 340_000 };
  expect(describeSlowStarts(starts, 356_000)).toEqual(['3 starts of the services took 340 of 356 s. Give the search more --time.']);
  expect(describeSlowStarts(starts, 900_000)).toEqual([]);
});
