/** Shared code for the faults that hit one call at one step. If the call fails, its client retries. */

import {
  type Experiment,
  Group,
  type OperationCall,
  type Outcome,
  type PeriodicSchedule,
  type RetrySchedule,
  SKIPPED_TIME_ABILITIES,
  type Stage,
  type StepEffect,
  type Timing,
  type Turn,
  type Work,
} from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import { hasKeys, isEmbedded } from '../stores/index.ts';
import type { CallFault, Fault, FaultCause, FaultSearch, Oracle, Trial } from './fault.ts';
import { diagnoseInterruption, lacksJob, queueingsIn } from './interruption-causes.ts';

const LONG_WAIT_MS = 60_000;

/** A trial in which a fault was injected into a call or a periodic job. */
export type InterruptedTrial = Trial<RetrySchedule | PeriodicSchedule>;

export interface Interruption extends Omit<Fault, 'isIn'> {
  readonly name: RetrySchedule['fault'];
  /**
   * The steps of `path` to which the fault applies, with `isBefore` if the request is hit, not the answer. `alone` is the run without the
   * fault.
   */
  stepsIn(path: readonly ServiceStep[], alone: Trial, search: FaultSearch): Iterable<ServiceStep>;
  /** Injects the fault. `runCall` runs the call and applies `effect` to the target step. A hold lasts until `whileHeld` resolves. */
  inject(
    stage: Stage,
    runCall: (effect: StepEffect, whileHeld?: (step: ServiceStep) => Promise<void>) => Promise<void>,
    call?: OperationCall,
  ): Promise<void>;
  /** Returns false if the fault did not disturb the service. The trial is then not compared with serial runs. */
  isWorthJudging?(trial: Trial): boolean;
  /** One sentence about what happened at the step. */
  event(trial: InterruptedTrial, timing: Timing): string;
  /** `participle` replaces "interrupted" in the headline, and `side` replaces it in the label of the run with the fault. */
  readonly participle?: string;
  readonly side?: string;
  firstResult?(trial: Trial): string | undefined;
  readonly restartsProcess?: true;
  /** The cause of a repeated effect, if the fault has a cause of its own. */
  causeOfRepetition?(trial: InterruptedTrial): FaultCause | undefined;
}

export const isWriting = ({ writes, kind, isEmpty }: ServiceStep): boolean =>
  writes.length > 0 || (['script', 'lock', 'job', 'commit'].includes(kind) && !isEmpty);

export const withRetry = ({ outcome }: Trial, event: string): string =>
  event + (outcome.answers.length > 1 ? ' The client tries again.' : '');

export const afterStep = (trial: Trial, event: string): string => withRetry(trial, `After ${trial.outcome.hit?.step.text}, ${event}.`);

/** The effective writes of each transaction that a database server has committed. */
export function transactionsIn(path: readonly ServiceStep[]): readonly (readonly ServiceStep[])[] {
  const commits = path.filter(({ kind, peer, isRollback }) => kind === 'commit' && !isRollback && !isEmbedded(peer) && !hasKeys(peer));
  const commitOf = (write: ServiceStep): ServiceStep | undefined =>
    commits.find((commit) => commit.connection === write.connection && path.indexOf(commit) > path.indexOf(write));
  const writes = path.filter((step) => step.isInTransaction && hasEffect(step));
  return commits.map((commit) => writes.filter((write) => commitOf(write) === commit));
}

/** The failed request may have done nothing or everything. Then the client has tried again, if it saw a failure. */
export function retryOrders({ experiment, outcome }: Trial<RetrySchedule>): readonly (readonly Turn[])[] {
  const [first, retry] = outcome.answers;
  const { id = 1, requests: sent = [] } = first ?? {};
  const requests = retry === undefined ? (outcome.hit?.request ?? 1) : sent.length;
  const again = retry === undefined ? [] : [{ id, pauseMs: experiment.schedule.waitMs }];
  const losing = (loses: 'request' | 'answer'): readonly Turn[] => [{ id, requests, loses }, ...again];
  // An operation of several requests may ignore a failure, or repeat a request itself.
  const isSingle = sent.length <= 1;
  if (retry === undefined) return [[{ id }], ...(isSingle ? [] : [losing('request'), losing('answer')])];
  return [isSingle ? [{ id }] : losing('request'), losing('answer')];
}

/**
 * Returns the serial runs to compare the trial with. During a long wait, periodic jobs also change data that the fault did not touch, so
 * the serial runs must wait equally long. If the client retried, they already wait before the retry. Otherwise, each serial run is
 * returned twice: unchanged, and with the wait added at its end.
 */
function referenceRuns(trial: Trial<RetrySchedule>, { serialRun }: Pick<Oracle<unknown>, 'serialRun'>): readonly Experiment[] {
  const [orders, { waitMs }] = [retryOrders(trial).map(serialRun), trial.experiment.schedule];
  if (waitMs < LONG_WAIT_MS || trial.outcome.answers.length > 1) return orders;
  return [...orders, ...orders.map((order) => ({ ...order, settleMs: order.settleMs + waitMs }))];
}

/** Whether background work has had an effect that the undisturbed run lacks, while the queue's retry was awaited. */
function* hasTimerWork(trial: Trial<RetrySchedule>, undisturbed: Experiment, { run }: Pick<Oracle<unknown>, 'run'>): Work<boolean> {
  if (trial.experiment.schedule.job === undefined) return false;
  const usual = new Set((yield* run(undisturbed)).outcome.steps.map(({ signature }) => signature));
  return trial.outcome.steps.some((step) => step.isBackground && hasEffect(step) && !usual.has(step.signature));
}

/** A step that was hit before its answer has incomplete text. Takes the full text from the recorded step. */
function withFullText(hit: NonNullable<Outcome['hit']>, steps: readonly ServiceStep[]): Outcome['hit'] {
  const alike = steps.filter(({ node, idleSignature }) => node === hit.step.node && idleSignature === hit.step.idleSignature);
  const { text } = alike.find(({ occurrence }) => occurrence === hit.step.occurrence) ?? alike[0] ?? hit.step;
  return { ...hit, step: { ...hit.step, text } };
}

function describeRetry({ experiment: { schedule }, outcome: { jobs = [], lostJob, stall } }: Trial<RetrySchedule>): readonly string[] {
  const library = jobs.find(({ name }) => name === schedule.job)?.library;
  if (!library || stall !== undefined || schedule.fault === 'lost-ack') return [];
  if (lostJob === 'killed' || (lostJob && jobs.some(({ hasFailed }) => hasFailed))) return [`${library} does not run the job again.`];
  return jobs.some(({ attempt }) => attempt > 1) ? [`${library} runs the job again.`] : [];
}

export const interruption = (fault: Interruption): CallFault<RetrySchedule> & Interruption => ({
  ...fault,
  effect: 'interrupts',
  findingKind: 'retry',
  isIn: ({ schedule }) => schedule.kind === 'retry' && schedule.fault === fault.name,
  *cases(search) {
    const experiment = search.groupOf([{ operation: search.profile.operation, variant: 0 }]);
    const alone = { experiment, outcome: yield* search.run(experiment) };
    const waitMs = Math.max(search.timing.retryMs, experiment.calls[0]?.settleMs ?? 0);
    const path = search.pathOf(alone.outcome).filter(search.mayAimAt);
    for (const { signature, occurrence, isBefore, job, queues } of fault.stepsIn(path, alone, search)) {
      // How a queue library copes with its own connection is not the application's concern.
      if (queues !== undefined && !fault.restartsProcess) continue;
      const aim = { signature, occurrence, ...(isBefore && { isBefore }) };
      const schedule = { kind: 'retry', aim, fault: fault.name, waitMs, ...(job && { job: job.name }) } as const;
      const outcome = yield* search.attempt({ ...experiment, schedule });
      if (fault.restartsProcess && outcome?.hit) search.learnStartUp(outcome);
    }
  },
  run(stage, calls, { aim, waitMs, job }) {
    const [group, call, { stallMs, longestStallMs = stallMs }] = [new Group(stage, calls), calls[0] as OperationCall, stage.timing];
    const isStall = SKIPPED_TIME_ABILITIES.includes(fault.needs.ability);
    return group.run(isStall ? longestStallMs : stallMs, async () => {
      const runCall: Parameters<Interruption['inject']>[1] = async (effect, whileHeld) => {
        await group.runUntilHit(call, aim, effect);
        const startMs = stage.nowMs;
        if (group.hit !== null) await whileHeld?.(group.hit.step);
        if (stage.isRealTime && whileHeld !== undefined) group.heldMs = stage.nowMs - startMs;
        stage.control.release();
        await group.untilAtRest(call.id);
      };
      await fault.inject(stage, runCall, call);
      if (group.hit === null) return;
      if (aim.isBefore === true) group.hit = withFullText(group.hit, stage.control.steps);
      await stage.sleep(waitMs);
      await stage.recover();
      const faultEffect = fault.restartsProcess ? 'killed' : isStall ? 'delayed' : 'failed';
      if (job !== undefined) group.heldMs += (await stage.jobs?.awaitRetry(job, fault.name, faultEffect)) ?? 0;
      if (stage.callerOf(call.id).answer?.ok === false) stage.begin(call, 0);
    });
  },
  *judge(trial, oracle) {
    if (fault.isWorthJudging?.(trial) === false) return null;
    const [orders, { stall, heldMs, steps, jobs = [], lostJob }] = [referenceRuns(trial, oracle), trial.outcome];
    // Time alone may change the data, as when an order expires.
    const mayDependOnTime = heldMs > 0 && (stall !== undefined || (yield* hasTimerWork(trial, orders[0] as Experiment, oracle)));
    const slow = mayDependOnTime ? orders.map((order) => ({ ...order, settleMs: order.settleMs + heldMs })) : [];
    const wasRetried = jobs.some(({ attempt }) => attempt > 1) && trial.experiment.schedule.job !== undefined;
    if (stall !== undefined || (fault.needs.ability === 'fail' && !wasRetried))
      return yield* oracle.expectNoRepetition([...orders, ...slow]);
    const shown = lacksJob(trial) && queueingsIn(steps).length > 0 ? orders[1] : undefined;
    return (yield* oracle.expectOneOf([...orders, ...slow], shown)) ?? (lostJob === undefined ? oracle.expectStoredAnswer() : null);
  },
  withLongerWait: (schedule, ms) => ({ ...schedule, waitMs: schedule.waitMs + ms }),
  diagnose: (steps, trial) => diagnoseInterruption(steps, trial, fault.causeOfRepetition?.(trial)),
  circumstance({ experiment: { calls, schedule }, outcome: { hit, answers } }) {
    const work = schedule.job === undefined ? 'the background work of ' : `the job ${schedule.job} of `;
    const who = `${hit?.step.isBackground === true ? work : ''}${calls[0]?.operation}`;
    return `${who} is ${fault.participle ?? 'interrupted'}${answers.length > 1 ? ' and retried' : ''}`;
  },
  describe(trial, reference, timing) {
    const isSentTwice = reference.kind === 'serial' && reference.turns.some(({ loses }) => loses !== undefined);
    return {
      sides: [isSentTwice ? 'sent twice' : 'undisturbed', fault.side ?? 'interrupted'],
      reference: isSentTwice ? 'a request that is sent twice' : 'an undisturbed call',
      events: [fault.event(trial, timing), ...describeRetry(trial)],
      firstResult: fault.firstResult?.(trial),
    };
  },
});
