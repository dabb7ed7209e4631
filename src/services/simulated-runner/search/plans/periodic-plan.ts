/**
 * The plan of a seed that is aimed at periodic work. It repeats the operations of the survey, so that the job has the same data to
 * work on, waits for a tick, disturbs it, and waits for the next one.
 */

import { Random } from '../../../../base/core/index.ts';
import type { Plan, PlannedOperation } from '../../../../simulator/index.ts';
import { cycleOf } from '../../faults/cycle.ts';
import { isPossible } from '../../faults/kinds.ts';
import { JOB_MS, type Job, type PeriodicWork } from '../../faults/periodic/periodic-work.ts';
import { drawTickFaults } from '../../faults/periodic/tick-faults.ts';
import { changeSettings, settingsOf, withSettings } from '../../run/settings.ts';
import { invocationOf } from './invocation.ts';
import { meetsNewEdge } from './jobs-at-edge.ts';
import { drawOperations, linksUpTo, type PlanRequest, SLOWEST_LINK_US, surveyPlan, withOperations } from './operations-plan.ts';

/** One in so many seeds is aimed at a tick. They are prime, so that one of them leaves no family of faults without its seeds. */
const STRIDES = [3, 7, 11, 13, 17, 19];
const FREQUENT_STRIDE = 7;
const FIRST_SEED = 2;
/** Waiting for ticks may add about this many steps to the average seed. */
const STEPS_PER_SEED = 1500;
/** For a round of operations to end. */
const ROUND_MS = 500;
const SETTLE_MS = 1000;

const marginMsOf = ({ startMs }: PlanRequest): number => startMs + 200;
const readyMsOf = ({ startMs, preparedMs }: PlanRequest): number => preparedMs ?? startMs;

/** An earlier tick leaves no time for operations before it. */
export const earliestTickMs = (request: PlanRequest): number => readyMsOf(request) + marginMsOf(request) + 2 * ROUND_MS;

const lastSentMs = ({ places }: Job): number => places.at(-1)?.sentMs ?? 0;

/** What the seeds take turns with. A number is the time of a crash that needs no fault. */
const targetsOf = ({ jobs, crashMs }: PeriodicWork): readonly (Job | number)[] => [...(crashMs === null ? [] : [crashMs]), ...jobs];

/** One in how many seeds is aimed at a tick. Null: none is. */
function strideOf(work: PeriodicWork, { faults, targets }: Pick<PlanRequest, 'faults' | 'targets'>): number | null {
  const lengthsMs = targetsOf(work).map((job) => (typeof job === 'number' ? job : lastSentMs(job) + job.periodMs + JOB_MS));
  if (lengthsMs.length === 0) return null;
  const steps = (work.stepsPerMs * lengthsMs.reduce((sum, ms) => sum + ms, 0)) / lengthsMs.length;
  const { length } = cycleOf(
    faults.filter((kind) => isPossible(kind, targets)),
    targets,
  );
  const possible = STRIDES.filter((stride) => length === 0 || length % stride !== 0);
  return possible.find((stride) => steps <= stride * STEPS_PER_SEED) ?? (possible.at(-1) as number);
}

/** Whether so many seeds are aimed at ticks that a search can wait until they have hit each request. */
export const aimsOftenAtTicks = (...args: Parameters<typeof strideOf>): boolean => (strideOf(...args) ?? 0) <= FREQUENT_STRIDE;

/** The same plan, in which `eventually` waits for two further ticks of each job. Unchanged if there are no jobs. */
export function awaitingJobs(plan: Plan, { jobs }: PeriodicWork): Plan {
  if (jobs.length === 0) return plan;
  // A job that is first sent long after the operations waits for data of that age.
  const longestMs = Math.max(...jobs.map((job) => Math.max(lastSentMs(job), job.periodMs) + job.periodMs + JOB_MS));
  const jobWaitMs = 1000 * Math.ceil(longestMs / 1000);
  return withSettings(plan, { periodic: { ...settingsOf(plan).periodic, jobWaitMs } });
}

/** Adds rounds at these times. Each has the number of an earlier round, so that it works on the same data as the job. */
function withLateRounds(
  random: Random,
  { operations }: PlanRequest,
  earlier: readonly PlannedOperation[],
  startsMs: readonly number[],
): readonly PlannedOperation[] {
  const rounds = startsMs.map(() => random.pick(earlier).key);
  const lastId = Math.max(...earlier.map(({ value }) => value));
  const late = drawOperations(random, operations, startsMs).map((planned): PlannedOperation => {
    const round = rounds[planned.key - 1] as number;
    const { f } = planned.op as { readonly f: string };
    return { ...planned, key: round, value: lastId + planned.value, op: invocationOf(f, round) };
  });
  return [...earlier, ...late];
}

/** Null: this seed is an ordinary one. */
export function drawPeriodicPlan(request: PlanRequest, work: PeriodicWork): Plan | null {
  const { seed } = request.base;
  const stride = strideOf(work, request);
  if (stride === null || seed % stride !== FIRST_SEED || meetsNewEdge(request)) return null;
  const random = new Random(seed, 'periodic');
  const [all, number] = [targetsOf(work), Math.floor(seed / stride)];
  const target = all[number % all.length] as Job | number;
  const surveyed = surveyPlan(request).plan.workload.planned ?? [];
  const links = linksUpTo(random.pick([500, 2000, SLOWEST_LINK_US]));
  const planOf = (planned: readonly PlannedOperation[], faults: Plan['faults'], tickMs: number, durationMs: number): Plan => {
    const plan = withOperations(request, planned, links);
    const settings = changeSettings(plan.settings, { settleMs: SETTLE_MS, startMs: request.startMs, periodic: { jobWaitMs: 0, tickMs } });
    const { preparedMs } = request;
    return awaitingJobs({ ...plan, settings, faults, durationMs, ...(preparedMs !== undefined && { readyMs: preparedMs }) }, work);
  };
  if (typeof target === 'number') return planOf(surveyed, [], target, target + JOB_MS);
  const marginMs = marginMsOf(request);
  const { faults: kinds, targets } = request;
  const turn = Math.floor(number / all.length);
  const { place, faults, meetingMs } = drawTickFaults({ job: target, turn, random, kinds, targets, marginMs });
  const tickMs = place.tickMs - marginMs;
  const earlier = surveyed.filter(({ atUs }) => atUs < (tickMs - ROUND_MS) * 1000);
  const planned = withLateRounds(random, request, earlier, [tickMs - ROUND_MS, ...(meetingMs === undefined ? [] : [meetingMs])]);
  const faultMs = Math.max(0, ...faults.map(({ forMs = 0 }) => forMs));
  return planOf(planned, faults, tickMs, place.sentMs + marginMs + faultMs + target.periodMs + JOB_MS);
}
