import { expect, it } from 'vitest';
import type { ServiceStep } from '../../steps/index.ts';
import { Pace } from './pace.ts';

const HOUR_MS = 3_600_000;
const START_MS = Date.UTC(2030, 0, 1, 11, 7, 3, 456);
const heartbeat = { node: 1, signature: 'renew', kind: 'write', writes: ['redis lock'], isEmpty: false } as unknown as ServiceStep;

/** Returns the date after each step of a wait in which a short timer is always due. */
function datesOf(pace: Pace, ms: number, heartbeatMs = Number.POSITIVE_INFINITY, beat = heartbeat): readonly number[] {
  const [steps, dates] = [[] as ServiceStep[], [] as number[]];
  for (let elapsedMs = 0, beatMs = 0; elapsedMs < ms; dates.push(START_MS + elapsedMs)) {
    const { mostMs, grainMs } = pace.next(steps, elapsedMs, START_MS + elapsedMs);
    elapsedMs += Math.min(mostMs, grainMs);
    if (elapsedMs - beatMs < heartbeatMs) continue;
    steps.push(beat);
    beatMs = elapsedMs;
  }
  return dates;
}

const longestStepIn = (dates: readonly number[]): number => Math.max(...dates.slice(1).map((date, i) => date - (dates[i] as number)));

it('an hour takes a few hundred steps, and no step in the first minute exceeds a second', () => {
  expect(datesOf(new Pace('fine'), HOUR_MS).length).toBeLessThan(450);
  expect(longestStepIn(datesOf(new Pace('fine'), 60_000))).toBeLessThanOrEqual(1000);
});

it.each([700, 10_000, 100_000])('no step is longer than a third of a heartbeat of %d ms', (periodMs) => {
  expect(longestStepIn(datesOf(new Pace('fine'), HOUR_MS, periodMs))).toBeLessThanOrEqual(periodMs / 3);
});

it('a Redis script counts as a heartbeat even if it answers 0, as the renewal script of python-redis-lock does', () => {
  expect(longestStepIn(datesOf(new Pace('fine'), HOUR_MS, 40_000, { ...heartbeat, kind: 'script', isEmpty: true }))).toBe(10_000);
});

it('a Redis script that polls an empty queue does not shorten the clock steps', () => {
  const poll = { ...heartbeat, kind: 'script', isEmpty: true } as const;
  expect(longestStepIn(datesOf(new Pace('fine', () => true), HOUR_MS, 5000, poll))).toBe(60_000);
});

it('a coarse day ignores heartbeats, and stops at every fifth minute and at the last minute of each hour', () => {
  const dates = datesOf(new Pace('coarse'), 24 * HOUR_MS, 10_000);
  const late = dates.filter((date) => date > START_MS + HOUR_MS);
  expect(dates.length).toBeLessThan(340 + 24);
  const between = late.filter((date) => date % 300_000 >= 1000);
  expect(between.map((date) => new Date(date).toISOString().slice(14, 19))).toEqual(Array(23).fill('59:00'));
  expect(longestStepIn(late)).toBe(300_000);
});

it('a by-minute wait stops at every minute, until the services have taken many steps', () => {
  expect(longestStepIn(datesOf(new Pace('by-minute'), 24 * HOUR_MS))).toBe(60_000);
  expect(longestStepIn(datesOf(new Pace('by-minute'), 24 * HOUR_MS, 10_000))).toBe(300_000);
});

it('a by-minute wait takes 5 min steps after `stopSeeingEachMinute`', () => {
  const switched = new Pace('by-minute');
  switched.stopSeeingEachMinute();
  const longestSteps = [new Pace('by-minute'), switched].map((pace) => longestStepIn(datesOf(pace, 24 * HOUR_MS)));
  expect(longestSteps).toEqual([60_000, 300_000]);
});
