import { expect, it, onTestFinished, vi } from 'vitest';
import { bypassFakeTime } from './fake-time.ts';

it('a frozen date runs on and a sleep ends during a pause, and the fakes are back after it', async () => {
  const startTime = bypassFakeTime(globalThis);
  vi.useFakeTimers({ now: new Date('2020-06-01') });
  onTestFinished(() => void vi.useRealTimers());
  const [frozenMs, fakeTimeout] = [Date.now(), setTimeout];
  const putBack = await startTime(globalThis);
  const first = new Date();
  await new Promise((resolve) => setTimeout(resolve, 5));
  expect([first.getFullYear(), first instanceof Date, Date.now() > Number(first), Number(new Date(7))]).toEqual([2020, true, true, 7]);
  putBack();
  expect([Date.now(), setTimeout, vi.getTimerCount()]).toEqual([frozenMs, fakeTimeout, 0]);
});
