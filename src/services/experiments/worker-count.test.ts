import { expect, it } from 'vitest';
import { countWorthwhileWorkers } from './worker-count.ts';

it.each([
  ['has run for less than a start takes', 0.01, 900, 1],
  ['has no estimate yet', 0, 5000, 1],
  ['is nearly done', 0.9, 9000, 1],
  ['has four times the cost of a start left', 0.5, 4000, 2],
  ['has much work left', 0.25, 8000, 12],
])('a comparison that %s (share %d after %d ms) gets %d workers', (_, share, elapsedMs, count) => {
  expect(countWorthwhileWorkers(share, elapsedMs, 1000)).toBe(count);
});
