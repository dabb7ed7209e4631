/** What the store's nodes do beside what the planner predicts for them (Bailis et al. 2012). */
import { expect, it, test } from 'vitest';
import { freshShare, publishedTimes } from '../../src/production/plan/index.ts';
import { measureStore } from '../../src/protocols/quorum/verify/testing.ts';
import { byLevel } from '../support/level.ts';

const oneOfEach = { reads: 1, writes: 1, strict: true };
const TRIALS = byLevel({ test: 500, all: 2000 });

test.each([
  ['LinkedIn, disks', 1],
  ['LinkedIn, disks', 3],
  ['Yammer', 1],
] as const)('%s: as many reads find one of the newest %i writes as predicted', (name, versions) => {
  const times = publishedTimes[name];
  const { behind } = measureStore(oneOfEach, times, TRIALS, 3);
  const measured = behind.filter((count) => count < versions).length / TRIALS;
  const predicted = freshShare({ nodes: 3, reads: 1, writes: 1, times, versions, trials: 20_000 });
  // Three standard deviations.
  expect(Math.abs(measured - predicted)).toBeLessThan(3 * Math.sqrt(0.25 / TRIALS));
});

it('strong reads find the newest write', () => {
  const { behind } = measureStore('strong', publishedTimes['LinkedIn, disks'], 500);
  expect(behind.every((count) => count === 0)).toBe(true);
});
