/** A seed at an edge of the calendar is over within seconds. A nightly job meets the 31st, or the repeated hour, only in a longer run. */
import type { Plan } from '../../../../simulator/index.ts';
import { turnOfSeed } from '../../faults/cycle.ts';
import { CALENDAR, edgesOfProgram } from '../../faults/kinds/calendar.ts';
import { definitionOf, isPossible } from '../../faults/kinds.ts';
import { DAY_MS, JOB_MS, type PeriodicWork } from '../../faults/periodic/periodic-work.ts';
import { settingsOf, withSettings } from '../../run/settings.ts';
import type { PlanRequest } from './operations-plan.ts';

/** Bounds the cost of the longer run: a service that polls often gets less than the whole wait. */
const MOST_STEPS = 12_000;
/** Work that comes this rarely may care for the hour, so it gets the whole day. */
const RARE_MS = 900_000;

/** Whether the seed is the first of its edge. That edge would not come again for many seeds, so the seed is not given to a tick. */
export function meetsNewEdge({ base, faults, targets }: PlanRequest): boolean {
  if (!faults.includes(CALENDAR)) return false;
  const possible = faults.filter((kind) => isPossible(kind, targets));
  const { faults: ofTheme, turn } = turnOfSeed(base.seed, possible, targets);
  return ofTheme?.theme === definitionOf(CALENDAR).theme && turn < edgesOfProgram(targets).length;
}

export interface LongerRun {
  readonly plan: Plan;
  /** How long it goes on after the edge, if the budget of steps ends it before each job has had a tick. Otherwise null. */
  readonly cutShortAtMs: number | null;
}

/** The same plan, which goes on until each job has had a tick after the edge. Null: there is no work to wait for. */
export function untilJobsHaveRun(plan: Plan, { jobs, notReached, stepsPerMs }: PeriodicWork): LongerRun | null {
  if (notReached.some(({ limit }) => limit === 'refusal')) return null;
  // A timer that was more than a day away in the survey may be due on this day.
  const periodsMs = [...jobs.map(({ periodMs }) => periodMs), ...notReached.flatMap(({ limit }) => (limit === 'day' ? [DAY_MS] : []))];
  const longestMs = Math.max(0, ...periodsMs);
  if (longestMs === 0) return null;
  const wantedMs = (longestMs >= RARE_MS ? DAY_MS : longestMs) + JOB_MS;
  const forMs = Math.min(wantedMs, Math.floor(MOST_STEPS / stepsPerMs));
  const periodic = { jobWaitMs: 0, ...settingsOf(plan).periodic };
  return {
    plan: { ...withSettings(plan, { periodic }), durationMs: plan.durationMs + forMs },
    cutShortAtMs: forMs < Math.min(wantedMs, longestMs) ? forMs : null,
  };
}
