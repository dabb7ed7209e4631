import { afterEach, expect, it, vi } from 'vitest';
import type { Experiment, Outcome } from '../../experiments/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import type { Session } from '../run/session.ts';
import { ExperimentTime } from './experiment-time.ts';

const IDLE = { calls: [], schedule: { kind: 'serial', turns: [] } } as unknown as Experiment;
const stepOf = (kind: string, seconds = 0) =>
  ({ kind, node: 1, signature: 'poll', writes: kind === 'write' ? ['jobs'] : [], atUs: seconds * 1e6 }) as unknown as ServiceStep;
const pollsAt = (seconds: readonly number[]) =>
  ({ answers: [], durationMs: 32_000, steps: seconds.map((each) => stepOf('read', each)) }) as unknown as Outcome;

/** A fake session in which each `drain` lasts 5 s and then reports `step`. */
function sessionWith(step: ServiceStep) {
  const realWaits: number[] = [];
  const clock = {
    dateLeadMs: 0,
    get dateMs() {
      return Date.now() + clock.dateLeadMs;
    },
    setDateBack: async () => Object.assign(clock, { dateLeadMs: 0 }),
  };
  const tap = { onStep: (_: ServiceStep) => {}, routine: { isLearning: true, learnt: { polls: new Map() } } };
  const waiting = {
    skipsTime: false,
    sleep: async (ms: number) => realWaits.push(ms),
    async drain() {
      if (waiting.skipsTime) clock.dateLeadMs += 5000;
      else realWaits.push(5000);
      tap.onStep(step);
    },
  };
  return {
    realWaits,
    clock,
    waiting,
    time: new ExperimentTime({ waiting, deployment: { clock, tap }, program: {} } as unknown as Session),
  };
}

afterEach(() => vi.useRealTimers());

it.each([
  ['is skipped if the workers only read', 'read', false, [[], 0]],
  ['lasts until the real date reaches the latest write of a worker', 'write', false, [[5000], 0]],
  ['leaves the date ahead if the services remember the date', 'write', true, [[], 5000]],
])('the wait for the jobs of a starting state %s', async (_, kind, remembersDate, expected) => {
  vi.useFakeTimers();
  const { time, realWaits, clock } = sessionWith(stepOf(kind));
  time.remembersDate = remembersDate;
  await time.drain();
  expect([realWaits, clock.dateLeadMs]).toEqual(expected);
});

it('the wait for the jobs of a starting state is skipped even if the date is far ahead', async () => {
  const { time, realWaits, clock } = sessionWith(stepOf('read'));
  [time.remembersDate, clock.dateLeadMs] = [true, 90_000];
  await time.drain();
  expect(realWaits).toEqual([]);
});

it('a remembered date stays ahead until the skips add up to 100 s, and is then set back with a restart', async () => {
  const { time, clock } = sessionWith(stepOf('read'));
  time.remembersDate = true;
  const skip = async (ms: number) => {
    const { needsRestart } = await time.run(async () => Object.assign(clock, { dateLeadMs: clock.dateLeadMs + ms }) && pollsAt([]));
    return [needsRestart, clock.dateLeadMs];
  };
  expect([await skip(60_000), await skip(60_000)]).toEqual([
    [false, 60_000],
    [true, 0],
  ]);
});

it.each([
  ['a 1 s poll that stops', [1, 2, 3, 4, 5], [1, 2, 3, 4, 5], true],
  ['a 15 s poll that stops', [15, 30], [14, 29], true],
  ['two startup jobs with random delays', [3, 19], [10, 29], false],
])('`checkDate` decides from %s whether a service remembers the date', async (_, first, restarted, expected) => {
  const { time, waiting } = sessionWith(stepOf('read'));
  const { outcome } = await time.run(() => waiting.drain().then(() => pollsAt(first)));
  await time.checkDate(IDLE, outcome, async (restarts) => pollsAt(restarts ? restarted : []));
  expect(time.remembersDate).toBe(expected);
});
