import { expect, it, test } from 'vitest';
import type { Random } from '../../base/core/index.ts';
import { freshShare, missShare, publishedTimes } from './index.ts';

const one = { nodes: 3, reads: 1, writes: 1 } as const;

test.each([
  ['LinkedIn, SSDs', 0, 0.974],
  ['LinkedIn, disks', 0, 0.439],
  ['LinkedIn, disks', 10, 0.925],
  ['Yammer', 0, 0.893],
] as const)('%s, %i ms after the write: as published, within 1 %%', (name, afterMs, published) => {
  expect(Math.abs(freshShare({ ...one, times: publishedTimes[name], afterMs, trials: 40_000 }) - published)).toBeLessThan(0.01);
});

it('quorums that meet always see the newest write', () => {
  const times = publishedTimes['LinkedIn, disks'];
  expect(freshShare({ nodes: 3, reads: 2, writes: 2, times, trials: 10_000 })).toBe(1);
});

it.each([1, 2])('while a write has reached one replica, reads miss the newest %i as often as if they chose at random', (versions) => {
  const soon = (random: Random): number => 1 + random.below(1e6) / 1e6;
  let [replica, first] = [0, 0];
  const write = (random: Random): number => {
    if (replica % 3 === 0) first = random.below(3);
    return replica++ % 3 === first ? 1 : 1e9;
  };
  const missed = 1 - freshShare({ ...one, times: { write, acknowledgement: soon, read: soon, answer: soon }, versions, trials: 40_000 });
  expect(Math.abs(missed - missShare(3, 1, 1) ** versions)).toBeLessThan(0.01);
});
