/**
 * A job runs only after the next request, and after the job of that request if another worker is free. It is compared with a run in
 * which the job ends before the next request begins.
 */
import { conflicts, intersects, joinUses } from '../dependencies/index.ts';
import {
  type Experiment,
  Group,
  type LateJobSchedule,
  type OperationCall,
  type Outcome,
  signaturesOf,
  type Work,
} from '../experiments/index.ts';
import { type Aim, hasEffect, type ServiceStep } from '../steps/index.ts';
import type { CallFault, FaultSearch, OperationProfile, Trial } from './fault.ts';
import { serviceOf } from './periodic-jobs.ts';

const MOST_JOBS = 3;
const MOST_PAUSES = 3;
const MOST_NEXT_OPERATIONS = 8;

type Delay = Omit<LateJobSchedule, 'kind'>;

/** Holds the step before it reaches the server. Its result is still unknown then, so the signature assumes a non-empty result. */
export function aimBefore(path: readonly ServiceStep[], step: ServiceStep): Aim {
  const { statement = '' } = step;
  const { signature } = signaturesOf(serviceOf(step), { statement, isEmpty: false }, true);
  const occurrence = path.slice(0, path.indexOf(step)).filter((each) => each.signature === signature).length;
  return { signature, occurrence, isBefore: true };
}

const holdBefore = (job: string, path: readonly ServiceStep[], step: ServiceStep): Delay => ({ job, aim: aimBefore(path, step) });

/** Returns the steps before which the job holds no lock, because no open transaction has run a statement yet. */
function unlockedStepsOf(job: string, path: readonly ServiceStep[]): readonly ServiceStep[] {
  const own = path.filter((step) => step.job?.name === job && step.kind !== 'begin');
  const isLocked = (i: number): boolean => own.slice(0, i).findLast(({ kind }) => kind !== 'call')?.isInTransaction === true;
  return own.filter(({ kind }, i) => kind !== 'commit' && !isLocked(i));
}

/**
 * The ways to delay a job. A library's job is held before its first statement. The application's own queue has its polls postponed, or
 * its job held after an atomic claim.
 */
function delaysOf(job: string, path: readonly ServiceStep[], { jobs = [] }: Outcome): readonly Delay[] {
  const [first, second] = unlockedStepsOf(job, path);
  if (first === undefined) return [{ job, awaited: 'end' }];
  if (jobs[first.job?.run ?? 0]?.library !== null) return [holdBefore(job, path, first)];
  const isClaimed = second !== undefined && (first.isInTransaction || hasEffect(first));
  return [{ job, postponesBackground: true }, ...(isClaimed ? [holdBefore(job, path, second)] : [])];
}

/** Whether the second call has selected a row by a value that the first call has inserted. */
function usesNewRow({ steps }: Outcome): boolean {
  const [first, second] = ['1', '2'].map((id) => steps.flatMap(({ call, accesses }) => (call === id ? accesses : [])));
  const inserted = first?.flatMap(({ action, rows }) => (action === 'insert' ? rows.flatMap(Object.values) : [])) ?? [];
  return second?.flatMap(({ where }) => Object.values(where).flat()).some((value) => inserted.includes(value)) === true;
}

/** Returns holds before the job's later writes and transactions. Writes to its queue table come last, because most are bookkeeping. */
function pausesOf(job: string, path: readonly ServiceStep[]): readonly Delay[] {
  const [first, ...rest] = unlockedStepsOf(job, path);
  const polled = path.some(({ queues }) => queues?.name === job) ? [] : (first?.reads ?? []);
  const rankOf = ({ writes }: ServiceStep): number => Number(intersects(writes, polled));
  const later = rest.filter(({ kind, isInTransaction }) => kind !== 'read' || isInTransaction).sort((a, b) => rankOf(a) - rankOf(b));
  return later.slice(0, MOST_PAUSES).map((step) => holdBefore(job, path, step));
}

/** The other operations that write, and share data with the job or its request. Those listed after this operation come first. */
function nextOperationsOf({ profile, profiles }: FaultSearch, path: readonly ServiceStep[]): readonly OperationProfile[] {
  const all = [...profiles.values()];
  const used = joinUses(path.filter(({ queues }) => queues === undefined));
  const inOrder = [...all.slice(all.indexOf(profile) + 1), ...all.slice(0, all.indexOf(profile) + 1)];
  return inOrder.filter(({ isReader, data }) => !isReader && conflicts(used, data));
}

const undisturbed = (group: Experiment, { job, awaited }: Delay): Experiment => ({
  ...group,
  schedule: { kind: 'late-job', job, ...(awaited && { awaited: 'between' }) },
});

/** Tries the next starting state only if a request fails in this state. `path` has the steps of the first call alone. */
function* attemptBefore(search: FaultSearch, other: OperationProfile, delay: Delay, path: readonly ServiceStep[]): Work<void> {
  for (const group of search.groupsBefore(other)) {
    const attempt = (each: Delay): Work<Outcome | null> => search.attempt({ ...group, schedule: { kind: 'late-job', ...each } });
    const outcome = yield* attempt(delay);
    if (outcome === null) return;
    if (outcome.answers.some(({ ok }) => !ok)) continue;
    // The pair search also holds jobs, but cannot test a second request that needs the first request's answer.
    for (const pause of delay.awaited === undefined && usesNewRow(outcome) ? pausesOf(delay.job, path) : []) yield* attempt(pause);
    return;
  }
}

function* cases(search: FaultSearch): Work<void> {
  const { operation } = search.profile;
  const single = search.groupOf([{ operation, variant: 0 }]);
  const alone = yield* search.run(single);
  const path = search.stepsOf(alone);
  const waiting = path.flatMap(({ queues, isBackground }) => (queues && !isBackground && search.isWaiting(queues) ? queues.name : []));
  const jobs = [...new Set([...path.flatMap(({ job }) => job?.name ?? []), ...waiting])];
  if (jobs.length > MOST_JOBS) search.addLimit(`late jobs of ${operation} beyond its first ${MOST_JOBS} jobs`);
  for (const delay of jobs.slice(0, MOST_JOBS).flatMap((job) => delaysOf(job, path, alone))) {
    const steps = delay.awaited ? search.stepsOf(yield* search.run(undisturbed(single, delay))) : path;
    const others = steps.some(({ job }) => job?.name === delay.job) ? nextOperationsOf(search, steps) : [];
    if (others.length > MOST_NEXT_OPERATIONS) search.addLimit(`late jobs of ${operation} beyond the next ${MOST_NEXT_OPERATIONS} requests`);
    for (const other of others.slice(0, MOST_NEXT_OPERATIONS)) yield* attemptBefore(search, other, delay, path);
  }
}

export const lateJob: CallFault<LateJobSchedule> = {
  name: 'late-job',
  askedBy: ['delay', 'pause', 'partition'],
  needs: { ability: 'jobs', words: 'with a job that runs late' },
  placeKind: 'late',
  losesNoAnswer: true,
  effect: 'delays',
  findingKind: 'late',
  isIn: ({ schedule }) => schedule.kind === 'late-job',
  cases,
  async run(stage, calls, { job, aim, postponesBackground = false, awaited }) {
    const [first, second] = calls as readonly [OperationCall, OperationCall?];
    const earlier = new Group(stage, [first]);
    let [result, heldMs, wasBlocked] = [[] as Outcome['answers'], 0, false];
    const awaitStart = async (): Promise<number> => (await stage.jobs?.awaitStart(job)) ?? 0;
    const { answers, hit } = await earlier.run(0, async () => {
      stage.control.postponesBackground = postponesBackground;
      if (aim !== undefined) await earlier.runUntilHit(first, aim, 'hold');
      stage.callerOf(first.id).allow();
      // The request may wait for its own job.
      wasBlocked = !(await earlier.untilAtRest(first.id, aim || postponesBackground ? stage.timing.longestHoldMs : undefined));
      if (wasBlocked) stage.control.release();
      await earlier.untilAtRest(first.id);
      await stage.sleep(aim === undefined ? first.settleMs : stage.timing.quietMs);
      if (awaited === 'between') await awaitStart();
      if (second === undefined) return;
      const later = new Group(stage, [second]);
      const steer = async (): Promise<void> => {
        stage.callerOf(second.id).allow();
        wasBlocked ||= !(await later.untilAtRest(second.id, stage.control.heldCount > 0 ? stage.timing.longestHoldMs : undefined));
        if (!wasBlocked) await stage.sleep(second.settleMs);
        stage.control.release();
      };
      result = (await later.run(0, steer)).answers;
    });
    await stage.sleep(first.settleMs);
    if (awaited === 'end') heldMs = await awaitStart();
    if (hit !== null) await stage.jobs?.awaitRetry(job, 'late-job', 'delayed');
    return { answers: [...answers, ...result], hit, heldMs, wasBlocked };
  },
  *judge({ experiment, outcome }, oracle) {
    const { aim, postponesBackground, awaited } = experiment.schedule;
    const isLate = (aim ?? postponesBackground) !== undefined || awaited === 'end';
    // The second request may need the job's result, or wait for a lock that the job holds.
    if (!isLate || outcome.wasBlocked || outcome.answers.some(({ ok }) => !ok)) return null;
    return yield* oracle.expectLaterChangesKept(yield* oracle.run(undisturbed(experiment, experiment.schedule)));
  },
  diagnose({ path, isDamaging, isWrite }, trial) {
    const { lateSteps, laterSteps } = splitAtLateJob(trial);
    const harmful = lateSteps.find(isDamaging) ?? lateSteps.find(isWrite) ?? lateSteps.at(-1);
    const writes = laterSteps.filter((step) => isWrite(step) && step.queues === undefined);
    const rival = writes.findLast((step) => harmful !== undefined && conflicts(step, harmful)) ?? writes[0];
    return { kind: 'late job', first: path.find(({ queues }) => queues?.name === trial.experiment.schedule.job), rival, harmful };
  },
  circumstance: ({ experiment: { calls, schedule } }) =>
    `the job ${schedule.job} of ${calls[0]?.operation} runs after ${calls[1]?.operation}`,
  describe({ experiment: { calls, schedule }, outcome }) {
    const held = outcome.steps.findIndex(({ idleSignature }) => idleSignature === outcome.hit?.step.idleSignature);
    const hasStarted = outcome.steps.slice(0, Math.max(0, held)).some(({ job, kind }) => job?.name === schedule.job && kind !== 'begin');
    const delay = hasStarted ? `waits before ${outcome.steps[held]?.text} until` : 'starts only';
    const event = `The job ${schedule.job} ${delay} after the next request, ${calls[1]?.operation}.`;
    return { sides: ['on time', 'late'], reference: 'a job that runs on time', events: [event] };
  },
};

/** Splits the steps into those of the first call's late job (all runs and retries), and those of the second call and its jobs. */
export function splitAtLateJob({ experiment: { schedule }, outcome }: Trial): Record<'lateSteps' | 'laterSteps', readonly ServiceStep[]> {
  const [{ steps, jobs = [] }, job] = [outcome, 'job' in schedule ? schedule.job : undefined];
  const firstCall = steps.find(({ call }) => call !== undefined)?.call;
  const start = steps.findIndex(({ call }) => call !== undefined && call !== firstCall);
  const lateRuns = [jobs.findIndex(({ name }) => name === job), ...steps.slice(0, start).map((step) => step.job?.run)];
  const isLate = ({ job: own }: ServiceStep): boolean =>
    own !== undefined && own.name === job && (lateRuns.includes(own.run) || (jobs[own.run]?.attempt ?? 1) > 1);
  const rest = start < 0 ? [] : steps.slice(start);
  return { lateSteps: rest.filter(isLate), laterSteps: rest.filter((step) => !isLate(step)) };
}
