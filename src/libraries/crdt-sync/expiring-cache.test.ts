import { expect, it, onTestFinished, vi } from 'vitest';
import { CacheBudget, ExpiringCache } from './expiring-cache.ts';

it('caches with one budget drop its oldest entry first, and every entry after ten minutes', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const budget = new CacheBudget(100);
  const [one, two] = [new ExpiringCache<number>(budget), new ExpiringCache<number>(budget)];
  one.set('a', 1, 40);
  one.set('b', 2, 40);
  one.set('a', 3, 40);
  two.set('a', 4, 40);
  expect([one.entries, two.entries]).toEqual([[['a', 3]], [['a', 4]]]);
  vi.advanceTimersByTime(10 * 60_000);
  expect([one.entries, two.entries, vi.getTimerCount()]).toEqual([[], [], 0]);
});
