/**
 * A periodic job must have the same effects with many instances as with a single instance.
 *
 * 1. After one call of each operation, a day passes in coarse steps. That reveals the jobs, and when each job first has an effect.
 * 2. For each job, time passes coarsely until shortly before that moment, and then in fine steps, so that leases and leader elections
 * recover.
 * 3. The first instance that begins the job is held briefly, so that the other instances begin the job too.
 * 4. The job's effects are compared with the same run on one instance of each service.
 */
import { groupBy } from '../../base/core/index.ts';
import { type Experiment, hasMissedAim, type Outcome, type PeriodicSchedule } from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import type { CallFault, FaultSearch } from './fault.ts';

const MINUTE_MS = 60_000;
const DAY_MS = (24 * 60 + 10) * MINUTE_MS;
/** Fine steps begin this long before the job. Coarse steps see a job up to 5 min late, and a fixed time of day is nearer in later runs. */
const APPROACH_MS = 10 * MINUTE_MS;
/** Long enough for an hourly job that was just missed to run again. */
const LONGEST_WATCH_MS = APPROACH_MS + 65 * MINUTE_MS;
/** How long the instances get to finish the job. This time plus the hold is not a multiple of any common timer period. */
const JOB_MS = 9500;
const MOST_JOBS = 6;

const serviceOf = ({ signature }: ServiceStep): string => signature.split(' ', 1).join();
/** Deletes are harmless to repeat. */
const canBeDuplicated = (step: ServiceStep): boolean =>
  hasEffect(step) && (step.kind === 'call' || step.accesses.some(({ action }) => action !== 'delete'));

const isEmptyPollFor = (job: readonly ServiceStep[], { isEmpty, idleSignature, atUs }: ServiceStep): boolean =>
  isEmpty && idleSignature === job[0]?.idleSignature && atUs < (job[0]?.atUs ?? 0);

/** The schedules for each moment at which a service with several instances begins new work. */
function jobsIn({ steps: all }: Outcome, steps: readonly ServiceStep[]): readonly (readonly PeriodicSchedule[])[] {
  const nodes = groupBy(all, serviceOf);
  const isReplicated = (step: ServiceStep): boolean => nodes.get(serviceOf(step))?.some(({ node }) => node !== step.node) === true;
  const jobs: ServiceStep[][] = [];
  for (const step of steps.filter(({ occurrence }) => occurrence === 0))
    if (step.atUs - (jobs.at(-1)?.[0]?.atUs ?? Number.NEGATIVE_INFINITY) < 1000 * JOB_MS) jobs.at(-1)?.push(step);
    else jobs.push([step]);
  return jobs.flatMap((job) => {
    const write = job.find((step) => (hasEffect(step) || step.kind === 'lock') && isReplicated(step));
    if (write === undefined || !job.some(canBeDuplicated)) return [];
    // Hold the lock step while other instances compete for it. Without a lock, hold the last read before the write, so that it goes stale.
    const read = job.slice(0, job.indexOf(write)).findLast((step) => step.kind === 'read' && serviceOf(step) === serviceOf(write));
    const aim = { signature: (write.kind === 'lock' ? write : (read ?? write)).signature, occurrence: 0 };
    const travelMs = MINUTE_MS * Math.max(0, Math.floor((write.atUs / 1000 - APPROACH_MS) / MINUTE_MS));
    const data = [...new Set(steps.filter(({ atUs }) => Math.abs(atUs - write.atUs) < 1000 * JOB_MS).flatMap(({ writes }) => writes))];
    // A timer may also fire late, when another instance has finished the job and released the lock.
    const aims = write.kind === 'lock' ? [aim, { ...aim, isBefore: true }] : [aim];
    const isPolled = read !== undefined && write.kind !== 'lock' && all.some((step) => isEmptyPollFor(job, step));
    return [
      aims.map((each) => ({ kind: 'periodic', travelMs, aim: each, service: serviceOf(write), data, ...(isPolled && { isPolled }) })),
    ];
  });
}

const withSchedule = (experiment: Experiment, schedule: PeriodicSchedule): Experiment => ({ ...experiment, schedule });
const formatDuration = (ms: number): string =>
  ms < 90 * MINUTE_MS ? `${Math.round(ms / MINUTE_MS)} min` : `${Math.round(ms / 60 / MINUTE_MS)} h`;

function* cases(search: FaultSearch): ReturnType<CallFault['cases']> {
  const day = withSchedule(search.afterAllOperations(), { kind: 'periodic', travelMs: DAY_MS });
  const outcome = yield* search.attempt(day);
  if (outcome === null) return;
  if (outcome.heldMs < MINUTE_MS) search.addLimit('periodic work, because a process was never idle long enough for time to be skipped');
  else if (outcome.heldMs < DAY_MS - MINUTE_MS)
    search.addLimit(`periodic work more than ${formatDuration(outcome.heldMs)} ahead, which took too long to reach`);
  const steps = search.stepsOf(outcome);
  if (steps.some((step) => step.kind === 'call' && hasEffect(step))) search.addLimit('stalls and failing steps within periodic jobs');
  const jobs = jobsIn(outcome, steps);
  if (jobs.length > MOST_JOBS) search.addLimit(`${jobs.length - MOST_JOBS} of ${jobs.length} periodic jobs (those that fire first)`);
  for (const job of jobs.slice(-MOST_JOBS).flat()) yield* search.attempt(withSchedule(day, job));
}

export const periodic: CallFault<PeriodicSchedule> = {
  name: 'periodic',
  askedBy: ['calendar', 'start-together'],
  needs: { ability: 'periodic', words: 'with periodic work' },
  placeKind: 'periodic',
  effect: 'waits',
  findingKind: 'periodic',
  isIn: ({ schedule }) => schedule.kind === 'periodic',
  cases,
  async run(stage, _, { travelMs, aim, isPolled, hasOneInstance }) {
    const [startMs, result] = [stage.nowMs, { answers: [], wasBlocked: false, hit: null as Outcome['hit'] }];
    if (hasOneInstance) await stage.timers?.keepOneInstance();
    await stage.timers?.travel(travelMs, aim === undefined);
    if (aim === undefined) return { ...result, heldMs: stage.nowMs - startMs };
    await stage.contents.takeChanges();
    stage.beginPhase();
    stage.beginGroup();
    stage.control.arm(aim, 'hold', (step) => {
      result.hit = { step, request: 0 };
    });
    await stage.sleep(LONGEST_WATCH_MS, () => result.hit !== null);
    const heldMs = stage.nowMs - startMs;
    await stage.sleep(isPolled ? Math.max(stage.timing.longWaitMs, stage.timing.longestHoldMs) : stage.timing.longestHoldMs);
    stage.control.release();
    await stage.sleep(JOB_MS);
    return { ...result, heldMs };
  },
  *judge({ experiment }, oracle) {
    if (experiment.schedule.aim === undefined) return null;
    const single = yield* oracle.run(withSchedule(experiment, { ...experiment.schedule, hasOneInstance: true }));
    if (hasMissedAim(single.experiment, single.outcome)) return null;
    return yield* oracle.expectNoDuplicates(single, experiment.schedule.data ?? []);
  },
  diagnose: ({ before, repeated }) => ({ kind: 'job on each instance', first: before.at(-1), harmful: repeated }),
  circumstance: ({ experiment }) => `periodic work of ${experiment.schedule.service} runs on several instances`,
  describe: ({ outcome: { heldMs, hit } }) => ({
    sides: ['on one instance', 'on all instances'],
    reference: 'one instance',
    events: [
      `After ${formatDuration(heldMs)}, one instance waits for the answer to ${hit?.step.text}, while the timer fires on the others.`,
    ],
    answers: 'No request is in flight.',
  }),
};
