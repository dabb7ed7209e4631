/**
 * Periodic work must do on all instances what it does on one.
 *
 * 1. After one call of each operation, a day passes in coarse steps. That shows which jobs there are, and when they first do something.
 * 2. For each job, time passes coarsely until shortly before that moment, and then finely, so that leases and leaders are in order.
 * 3. The first instance that begins the job is held for a moment, in which the others begin it too.
 * 4. What the job has written is compared with the same run on one instance of each service.
 */
import { groupBy } from '../../base/core/index.ts';
import { type Experiment, hasMissedAim, type Outcome, type PeriodicSchedule } from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import { hasKeys } from '../stores/index.ts';
import type { CallFault, FaultSearch } from './fault.ts';

const MINUTE_MS = 60_000;
const DAY_MS = (24 * 60 + 10) * MINUTE_MS;
/** A coarse step sees a job up to five minutes late, and a job at a fixed time of day comes earlier in each further run. */
const APPROACH_MS = 10 * MINUTE_MS;
/** A job whose time has just passed comes again. */
const LONGEST_WATCH_MS = APPROACH_MS + 65 * MINUTE_MS;
/** The time that the instances get for the job. Together with the hold, it is no multiple of a usual period. */
const JOB_MS = 9500;
const MOST_JOBS = 6;

const serviceOf = ({ signature }: ServiceStep): string => signature.split(' ', 1).join();
/** Removals and expiring keys can be repeated. */
const canBeDuplicated = (step: ServiceStep): boolean =>
  hasEffect(step) && !hasKeys(step.peer) && (step.kind === 'call' || step.accesses.some(({ action }) => action !== 'delete'));

/** One schedule for each moment at which a service with several instances begins new work. */
function jobsIn({ steps: all }: Outcome, steps: readonly ServiceStep[]): readonly PeriodicSchedule[] {
  const nodes = groupBy(all, serviceOf);
  const isReplicated = (step: ServiceStep): boolean => nodes.get(serviceOf(step))?.some(({ node }) => node !== step.node) === true;
  const jobs: ServiceStep[][] = [];
  for (const step of steps.filter(({ occurrence }) => occurrence === 0))
    if (step.atUs - (jobs.at(-1)?.[0]?.atUs ?? Number.NEGATIVE_INFINITY) < 1000 * JOB_MS) jobs.at(-1)?.push(step);
    else jobs.push([step]);
  return jobs.flatMap((job) => {
    const write = job.find((step) => (hasEffect(step) || step.kind === 'lock') && isReplicated(step));
    if (write === undefined || !job.some(canBeDuplicated)) return [];
    // A lock is held while the others ask for it. Otherwise the read before the first write is held, which they then make stale.
    const read = job.slice(0, job.indexOf(write)).findLast(({ node, kind }) => node === write.node && kind === 'read');
    const aim = { signature: (write.kind === 'lock' ? write : (read ?? write)).signature, occurrence: 0 };
    const travelMs = MINUTE_MS * Math.max(0, Math.floor((write.atUs / 1000 - APPROACH_MS) / MINUTE_MS));
    const data = [...new Set(steps.filter(({ atUs }) => Math.abs(atUs - write.atUs) < 1000 * JOB_MS).flatMap(({ writes }) => writes))];
    return { kind: 'periodic', travelMs, aim, service: serviceOf(write), data };
  });
}

const withSchedule = (experiment: Experiment, schedule: PeriodicSchedule): Experiment => ({ ...experiment, schedule });
const hoursOf = (ms: number): string =>
  ms < 90 * MINUTE_MS ? `${Math.round(ms / MINUTE_MS)} min` : `${Math.round(ms / 60 / MINUTE_MS)} h`;

function* cases(search: FaultSearch): ReturnType<CallFault['cases']> {
  const day = withSchedule(search.afterAllOperations(), { kind: 'periodic', travelMs: DAY_MS });
  const outcome = yield* search.run(day);
  if (outcome.heldMs < DAY_MS - MINUTE_MS)
    search.addLimit(`periodic work more than ${hoursOf(outcome.heldMs)} ahead, which took too long to reach`);
  const jobs = jobsIn(outcome, search.stepsOf(outcome));
  if (jobs.length > MOST_JOBS) search.addLimit(`${jobs.length - MOST_JOBS} of ${jobs.length} periodic jobs, which come most often`);
  for (const job of jobs.slice(-MOST_JOBS)) yield* search.attempt(withSchedule(day, job));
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
  async run(stage, _, { travelMs, aim, hasOneInstance }) {
    const [startMs, result] = [stage.nowMs, { answers: [], wasBlocked: false, hit: null as Outcome['hit'] }];
    if (hasOneInstance) await stage.timers?.keepOneInstance();
    await stage.timers?.travel(travelMs);
    if (aim === undefined) return { ...result, heldMs: stage.nowMs - startMs };
    await stage.contents.takeChanges();
    stage.beginPhase();
    stage.beginGroup();
    stage.control.arm(aim, 'hold', (step) => {
      result.hit = { step, request: 0 };
    });
    await stage.sleep(LONGEST_WATCH_MS, () => result.hit !== null);
    const heldMs = stage.nowMs - startMs;
    await stage.sleep(stage.timing.longestHoldMs);
    stage.control.release();
    await stage.sleep(JOB_MS);
    return { ...result, heldMs };
  },
  *judge({ experiment }, oracle) {
    const one = yield* oracle.run(withSchedule(experiment, { ...experiment.schedule, hasOneInstance: true }));
    return hasMissedAim(one.experiment, one.outcome) ? null : yield* oracle.expectNoDuplicates(one, experiment.schedule.data ?? []);
  },
  diagnose: ({ before, repeated }) => ({ kind: 'job on each instance', first: before.at(-1), harmful: repeated }),
  circumstance: ({ experiment }) => `periodic work of ${experiment.schedule.service} runs on several instances`,
  describe: ({ outcome: { heldMs, hit } }) => ({
    sides: ['on one instance', 'on all instances'],
    reference: 'one instance',
    events: [`After ${hoursOf(heldMs)}, one instance waits for the answer to ${hit?.step.text}, while the same timer fires on the others.`],
    answers: 'No request is under way.',
  }),
};
