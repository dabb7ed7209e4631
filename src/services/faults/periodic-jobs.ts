/**
 * Finds the periodic jobs of the services, and advances the clock to one of them.
 *
 * 1. After one call of each operation, a day passes in coarse steps. That reveals the jobs, and when each job first has an effect.
 * 2. To reach a job again, time passes coarsely until shortly before that moment. Fine steps follow, so that leases and leader elections
 *    recover.
 */
import { groupBy } from '../../base/core/index.ts';
import type { Experiment, Outcome, PeriodicSchedule, Stage, StepEffect, Work } from '../experiments/index.ts';
import { type Aim, hasEffect, type ServiceStep } from '../steps/index.ts';
import { hasKeys } from '../stores/index.ts';
import type { FaultSearch, Trial } from './fault.ts';

export const MINUTE_MS = 60_000;
const DAY_MS = (24 * 60 + 10) * MINUTE_MS;
/**
 * Fine clock steps begin this long before the job. The margin is needed because coarse steps detect a job up to 5 min late,
 * and because later runs start closer to a job that is scheduled for a fixed time of day.
 */
const APPROACH_MS = 10 * MINUTE_MS;
/** Long enough for an hourly job that was just missed to run again. */
const LONGEST_WATCH_MS = APPROACH_MS + 65 * MINUTE_MS;
/** How long the instances get to finish the job. Together with the hold time, this is not a multiple of any common timer period. */
export const JOB_MS = 9500;
const MOST_JOBS = 6;

export interface PeriodicJob {
  /** The steps that no service had sent before this job. */
  readonly newSteps: readonly ServiceStep[];
  /** The steps within `JOB_MS` of the job's first write. Polls and heartbeats are left out, but commits are kept. */
  readonly path: readonly ServiceStep[];
  /** Builds the experiment that reaches this job. */
  experimentWith(more: Partial<PeriodicSchedule>): Experiment;
}

export const serviceOf = ({ signature }: ServiceStep): string => signature.split(' ', 1).join();
export const formatDuration = (ms: number): string =>
  ms < 90 * MINUTE_MS ? `${Math.round(ms / MINUTE_MS)} min` : `${Math.round(ms / 60 / MINUTE_MS)} h`;

/** Deletes are harmless to repeat. */
const canBeDuplicated = (step: ServiceStep): boolean =>
  hasEffect(step) && (step.kind === 'call' || step.accesses.some(({ action }) => action !== 'delete'));

/** Whether the steps only take and release Redis locks, as when a queue library looks for abandoned jobs and finds none. */
function usesOnlyRedisLocks(steps: readonly ServiceStep[]): boolean {
  const locks = new Set(steps.flatMap(({ kind, peer, writes }) => (kind === 'lock' && hasKeys(peer) ? writes : [])));
  return steps.filter(canBeDuplicated).every(({ writes }) => writes.length > 0 && writes.every((key) => locks.has(key)));
}

/**
 * Returns the steps of the day without polls and heartbeats. A job that fired while the idle services were observed is also classified as
 * routine. So a routine statement is dropped only if an instance repeats it in the first minute and still sends it after half the day.
 */
function workIn(day: Outcome, search: FaultSearch): readonly ServiceStep[] {
  const isFrequent = (steps: readonly ServiceStep[]): boolean => {
    const seconds = steps.map(({ atUs }) => Math.floor(atUs / 1e6));
    return new Set(seconds.filter((second) => second < 55)).size > 1 && 1000 * (seconds.at(-1) ?? 0) > day.heldMs / 2;
  };
  const byInstance = groupBy(day.steps, ({ node, signature }) => `${node} ${signature}`);
  const frequent = new Set([...byInstance.values()].filter(isFrequent).map(([step]) => step?.signature));
  const nonRoutine = new Set(search.stepsOf(day));
  return day.steps.filter((step) => nonRoutine.has(step) || !frequent.has(step.signature));
}

/** Returns a job for each moment at which a service begins new work. `steps` is `all` without polls and heartbeats. */
function jobsIn(day: Experiment, all: readonly ServiceStep[], steps: readonly ServiceStep[]): readonly PeriodicJob[] {
  const groups: ServiceStep[][] = [];
  for (const step of steps.filter(({ occurrence }) => occurrence === 0))
    if (step.atUs - (groups.at(-1)?.[0]?.atUs ?? Number.NEGATIVE_INFINITY) < 1000 * JOB_MS) groups.at(-1)?.push(step);
    else groups.push([step]);
  const work = new Set(steps);
  return groups.flatMap((newSteps) => {
    const write = newSteps.find((step) => hasEffect(step) || step.kind === 'lock');
    if (write === undefined || !newSteps.some(canBeDuplicated)) return [];
    const path = all.filter((step) => Math.abs(step.atUs - write.atUs) < 1000 * JOB_MS && (work.has(step) || step.kind === 'commit'));
    if (usesOnlyRedisLocks([...newSteps, ...path])) return [];
    const travelMs = MINUTE_MS * Math.max(0, Math.floor((write.atUs / 1000 - APPROACH_MS) / MINUTE_MS));
    const data = [...new Set(path.flatMap((step) => (work.has(step) ? step.writes : [])))];
    const schedule = { kind: 'periodic', travelMs, service: serviceOf(write), data } as const;
    return { newSteps, path, experimentWith: (more) => ({ ...day, schedule: { ...schedule, ...more } }) };
  });
}

/** Advances the clock by a day, and returns the jobs to test. Returns null if the search needs no more experiments. */
export function* findPeriodicJobs(search: FaultSearch): Work<{ readonly day: Trial; readonly jobs: readonly PeriodicJob[] } | null> {
  const experiment: Experiment = { ...search.afterAllOperations(), schedule: { kind: 'periodic', travelMs: DAY_MS } };
  const day = yield* search.attempt(experiment);
  if (day === null) return null;
  if (day.heldMs < MINUTE_MS) search.addLimit('periodic work, because a process was never idle long enough for time to be skipped');
  else if (day.heldMs < DAY_MS - MINUTE_MS)
    search.addLimit(`periodic work more than ${formatDuration(day.heldMs)} ahead, which took too long to reach`);
  const jobs = jobsIn(experiment, day.steps, workIn(day, search));
  if (jobs.length > MOST_JOBS) search.addLimit(`${jobs.length - MOST_JOBS} of ${jobs.length} periodic jobs (those that fire first)`);
  return { day: { experiment, outcome: day }, jobs: jobs.slice(-MOST_JOBS) };
}

/** Advances the clock to shortly before the job. Only the effects after that moment are compared. */
export async function approachJob(stage: Stage, travelMs: number): Promise<void> {
  await stage.timers?.travel(travelMs, false);
  await stage.contents.takeChanges();
  stage.beginPhase();
  stage.beginGroup();
}

/** Advances the clock until the job sends the target step, and applies `effect` to that step. Returns null if the step never comes. */
export async function waitForStep(stage: Stage, aim: Aim, effect: StepEffect): Promise<Outcome['hit']> {
  let hit: Outcome['hit'] = null;
  stage.control.arm(aim, effect, (step) => {
    hit = { step, request: 0 };
  });
  await stage.sleep(LONGEST_WATCH_MS, () => hit !== null);
  return hit;
}
