/** Carries out one experiment on the processes as they are. */

import type { Contents } from '../../database-changes/index.ts';
import {
  type Crash,
  type Experiment,
  hasLead,
  type OperationCall,
  type Outcome,
  runPhases,
  type Stage,
  type StepControl,
  type Timing,
  withLines,
} from '../../experiments/index.ts';
import { faultOf, overlapFaultOf } from '../../faults/index.ts';
import { sendTo } from '../network/http-messages.ts';
import { LONGEST_POLL_PAUSE_MS, SLOWEST_POLL_MS } from '../network/routine.ts';
import type { Tap } from '../network/tap.ts';
import type { Caller } from './caller.ts';
import { ExperimentJobs } from './experiment-jobs.ts';
import { ExperimentReplays } from './experiment-replays.ts';
import { ExperimentStarts } from './experiment-starts.ts';
import { findLoginLock, type LoginWait, observeWait } from './login-lock.ts';
import type { Session } from './session.ts';

/** The judge puts the length of a hold into its serial runs, and reuses those only if it is the same. */
const nominalHoldOf = (ms: number): number => [0, 16, 32, 64, 128, 256, 512].find((each) => each >= ms) ?? 1000 * Math.ceil(ms / 1000);
const PROBE = { method: 'GET', path: '/lightcone-probe', headers: { host: 'localhost' }, body: Buffer.alloc(0) };

/** What the experiments of a search have shown so far. */
export interface Observations {
  /** Whether an instance serves only one request at a time. Undefined until a request has had to wait. */
  servesInTurn?: boolean;
  hasGotPage: boolean;
  /** For each operation that was watched for the long wait: whether its work was over when the polls found nothing. */
  readonly drains: Map<string, boolean>;
  /** The signatures of what was written after that moment. A rare timer may have sent them, so up to two twins have to repeat them. */
  readonly lateWrites: Map<string, { readonly signatures: readonly string[]; readonly isRepeated: boolean }>;
  /** The interruptions after which a queue library has not run a job again. */
  readonly lostJobs: Set<string>;
  /** A wait that outlasts the jobs with a short delay. 0 if there are none. */
  delayedJobsMs: number;
  /** The number of experiments. */
  count: number;
}

export class RealStage implements Stage {
  readonly control: StepControl;
  readonly isRealTime = true;
  readonly timing: Timing;
  /** A request of Lightcone's own may have changed the outcome. */
  isSpoiled = false;
  /** The date at which the last call of the group ended. */
  groupEndMs = 0;
  readonly timers: NonNullable<Stage['timers']> = {
    travel: async (ms, seeksJobs) => void (await this.#session.waiting.sleep(ms, undefined, seeksJobs ? 'by-minute' : 'coarse')),
    keepOneInstance: async () => {
      const { instances } = this.#session.deployment;
      await Promise.all(
        instances.filter((each) => instances.find(({ service }) => service === each.service) !== each).map((each) => each.stop()),
      );
    },
  };
  readonly jobs: ExperimentJobs;
  readonly replays: ExperimentReplays;
  readonly starts: ExperimentStarts;
  readonly #tap: Tap;
  readonly #session: Session;
  readonly #experiment: Experiment;
  readonly #observations: Observations;
  readonly #callers = new Map<number, Caller>();
  #loginWait: LoginWait | null = null;
  #hasNeededPollers = false;
  #hasBegunGroup = false;
  #stall: Outcome['stall'];
  /** 0 unless `delayReplication` holds the replicas. */
  #lagMs = 0;

  constructor(session: Session, experiment: Experiment, timing: Timing, observations: Observations) {
    this.#session = session;
    this.#experiment = experiment;
    this.#observations = observations;
    this.#tap = session.deployment.tap;
    this.control = this.#tap.control;
    this.timing = timing;
    this.jobs = new ExperimentJobs(session, observations.lostJobs, timing);
    this.replays = new ExperimentReplays(session);
    this.starts = new ExperimentStarts(session);
  }

  get nowMs(): number {
    return this.#session.deployment.clock.nowMs;
  }

  get dateMs(): number {
    return this.#session.deployment.clock.dateMs;
  }

  /** The date at which the group sent its last request. A login must be valid until then, but may expire in a later stall. */
  get lastRequestMs(): number {
    return Math.max(0, ...Array.from(this.#callers.values(), ({ sentAtMs }) => sentAtMs));
  }

  get contents(): Contents {
    return this.#session.contents as Contents;
  }

  get state(): unknown {
    return this.#session.test.state;
  }

  callerOf(id: number): Caller {
    return this.#callers.get(id) as Caller;
  }

  begin(call: OperationCall, delayMs: number): void {
    const streamName = `${call.id} ${this.#experiment.isTwin === true}`;
    this.#callers.set(call.id, this.#session.call(call, { state: this.state, streamName, delayMs, ...this.replays.optionsOf(call) }));
  }

  /** Lets time pass while a step is held. Returns early if the service stops waiting for that step. */
  async #stallFor(ms: number, isOver?: () => boolean): Promise<void> {
    const [tap, first] = [this.#tap, this.#callers.get(this.#experiment.calls[0]?.id ?? 0)];
    const wasOpen = first?.hasOpenRequest === true && !tap.holdsBackgroundWork;
    // A service may answer its client without closing the connection of the outside call that timed out.
    const hasGivenUp = (): boolean => tap.hasAbandonedStep || (wasOpen && !first.hasOpenRequest && first.hasFailedRequest);
    await this.#session.waiting.sleep(ms, () => hasGivenUp() || isOver?.() === true);
    this.#stall = hasGivenUp() ? 'gave-up' : 'resumed';
  }

  /** A wait for background work ends when the workers have no job left, if a whole wait has shown that nothing comes after that. */
  async sleep(wantedMs: number, isOver?: () => boolean): Promise<void> {
    const [{ waiting }, { drains, lateWrites }] = [this.#session, this.#observations];
    if (this.#lagMs > 0) return this.#sleepUnderLag(wantedMs, isOver);
    const { schedule, settleMs, prefix, calls, isTwin } = this.#experiment;
    const { longWaitMs, quietMs } = this.timing;
    // A serial run has to meet the same timeouts of the service as the overlap did.
    const isSerialHold = schedule.kind === 'serial' && schedule.hold !== undefined && this.control.heldCount > 0;
    const fault = faultOf(this.#experiment);
    const isStall = isOver !== undefined || (overlapFaultOf(this.#experiment) !== undefined && this.#stall === undefined);
    if (isStall && this.control.heldCount > 0) return this.#stallFor(wantedMs, isOver);
    // Wait the whole time: a poll that began before the job was stored finds nothing, and would end the wait for that job too early.
    const isLead = hasLead(this.#experiment) && calls.length === 1 && this.control.heldCount > 0;
    if ((fault !== undefined && fault.effect !== 'repeats') || isSerialHold || isLead) return void (await waiting.sleep(wantedMs, isOver));
    if (this.#tap.routine.isLearning) {
      if (this.#session.watchesLonger) return void (await waiting.sleep(Math.max(wantedMs, 2 * SLOWEST_POLL_MS)));
      await waiting.sleep(wantedMs);
      // If there are any polls, slower ones are likely too.
      return void (await waiting.sleep(this.timing.longWaitMs - wantedMs));
    }
    const ms = Math.min(wantedMs, Math.max(settleMs, longWaitMs));
    const only = calls.length === 1 && this.#callers.size > 0 ? calls[0]?.operation : undefined;
    if (only && !drains.has(only) && (lateWrites.has(only) ? isTwin && ms > quietMs : ms === longWaitMs)) return this.#watchJobs(only, ms);
    const withJobs = [...prefix, ...calls].filter((call) => call.settleMs > quietMs);
    const allDrain = withJobs.length > 0 && withJobs.every(({ operation }) => drains.get(operation) === true);
    await waiting.sleep(ms, allDrain && ms <= longWaitMs && fault === undefined ? () => this.#tap.isDrained : undefined);
  }

  pause(ms: number): Promise<void> {
    return this.#session.waiting.pause(ms);
  }

  /** Waits for the whole time, and learns whether the operation's work is over when the workers have no job left. */
  async #watchJobs(operation: string, ms: number): Promise<void> {
    const [{ waiting }, { drains, lateWrites }, tap] = [this.#session, this.#observations, this.#tap];
    const [endMs, earlier, { steps }] = [this.nowMs + ms, lateWrites.get(operation), this.control];
    const [wasDrained, count] = [await waiting.sleep(ms, () => tap.isDrained), steps.length];
    await waiting.sleep(endMs - this.nowMs);
    if (await this.jobs.awaitShortDelays()) {
      this.#observations.delayedJobsMs = Math.max(
        this.#observations.delayedJobsMs,
        1000 * Math.ceil((this.nowMs - endMs + ms + LONGEST_POLL_PAUSE_MS) / 1000),
      );
      return void drains.set(operation, false);
    }
    const late = steps.filter((step, i) => earlier?.signatures.includes(step.signature) ?? (i >= count && step.writes.length > 0));
    const signatures = late.flatMap((step) => (tap.routine.isOfAnyService(step) ? [] : step.signature));
    if (!wasDrained || signatures.length === 0 || earlier?.isRepeated) drains.set(operation, wasDrained && signatures.length === 0);
    else lateWrites.set(operation, { signatures, isRepeated: earlier !== undefined });
  }

  /** A call may wait for its own job, or for a connection or lock that a held poller has. */
  async #untilOrStarved(condition: () => boolean, limitMs?: number): Promise<boolean> {
    const [{ waiting }, tap] = [this.#session, this.#tap];
    const { slackMs, longestHoldMs } = this.timing;
    const mayBeStarved = (): boolean => tap.heldPollCount > 0 && (limitMs ?? slackMs) >= slackMs;
    // A wait without a limit is for an operation, which runs in real time. If all calls rest, a limited wait is for background work.
    const skipsAtOnce =
      limitMs !== undefined && this.control.heldCount === 0 && [...this.#callers.values()].every(({ isAtRest }) => isAtRest);
    if (!(await waiting.until(() => condition() || mayBeStarved(), limitMs, skipsAtOnce))) return false;
    const endMs = this.nowMs + longestHoldMs;
    // Check every 2 ms, because a request that polls for its job's result is idle only briefly.
    for (let idleMs = 0; idleMs < 2 * slackMs; idleMs += 2) {
      if (await waiting.until(() => condition() || this.nowMs > endMs, 2)) break;
      const waitsForLock = limitMs !== undefined && tap.awaitingLinks.length > 0;
      if (waitsForLock) return waiting.until(condition, limitMs);
    }
    if (condition()) return true;
    this.#hasNeededPollers = true;
    tap.holdPolls(false);
    return waiting.until(condition, limitMs);
  }

  async until(condition: () => boolean, limitMs?: number): Promise<boolean> {
    if (this.#lagMs > 0 && limitMs === undefined && !(await this.#untilOrStarved(condition, this.#lagMs))) this.#endLag();
    if (await this.#untilOrStarved(condition, limitMs)) return true;
    const [held, waiting] = this.#experiment.calls.map(({ id }) => this.#callers.get(id));
    if (this.#experiment.schedule.kind === 'overlap' && this.control.heldCount > 0 && held !== undefined && waiting?.answer === null)
      this.#loginWait ??= observeWait(held, waiting, this.#tap);
    if (this.control.heldCount > 0 && this.#tap.awaitingLinks.length === 0) await this.#findOutWhyNothingMoves();
    return condition();
  }

  /** A request that waits behind a held one may wait for a lock in the service, or for a server with one worker. */
  async #findOutWhyNothingMoves(): Promise<void> {
    const instance = this.#session.deployment.fronts.find(({ serving }) => serving.size === 2);
    if (instance === undefined || this.#observations.servesInTurn !== undefined) return;
    // A hold within SQLite stops an event loop. With the write lock, it may also stop the other threads of Ruby.
    const held = this.control.steps.findLast(({ isDuringHold }) => !isDuringHold)?.sqlite;
    if (held?.isSynchronous || (held?.keepsLock && !held.isOnMainThread)) return;
    let isAnswered = false;
    void sendTo(instance, PROBE, { operation: undefined }).then(() => {
      isAnswered = true;
      this.changed();
    });
    this.#observations.servesInTurn = !(await this.#session.waiting.until(() => isAnswered, 4 * this.timing.slackMs));
    this.isSpoiled = true;
  }

  changed(): void {
    this.#session.waiting.changed();
  }

  /** The lag ends when the services have been waiting for `ms`, or with the next `sleep`. Time in which they compute does not count. */
  async delayReplication(ms: number): Promise<void> {
    await this.#session.deployment.replication?.hold();
    this.#lagMs = ms;
  }

  /** A job may wait for the replica, so the services may not become idle before the lag ends. */
  async #sleepUnderLag(ms: number, isOver = (): boolean => false): Promise<void> {
    const [{ waiting }, lagMs] = [this.#session, Math.min(ms, this.#lagMs)];
    await waiting.until(isOver, lagMs, true);
    this.#endLag();
    await waiting.sleep(ms - lagMs, isOver);
  }

  #endLag(): void {
    this.#lagMs = 0;
    this.#session.deployment.replication?.release();
  }

  async recover(): Promise<void> {
    const { schedule } = this.#experiment;
    const keepsInstancesDown = ('hasOneInstance' in schedule || schedule.kind === 'start') && this.#hasBegunGroup;
    if (!keepsInstancesDown && this.#session.deployment.instances.some(({ isUp }) => !isUp)) await this.#session.start();
  }

  beginAlone(call: OperationCall, state: unknown): Caller {
    if (this.#experiment.prefix.includes(call)) this.#tap.holdPolls(call.holdsPollers === true);
    return this.#session.call(call, { state, streamName: `before ${call.id} ${this.#observations.count}`, delayMs: 0 });
  }

  beginPhase(): void {
    this.#tap.beginPhase();
  }

  beginGroup(): ReturnType<Stage['beginGroup']> {
    const { outside } = this.#session;
    const { calls } = this.#experiment;
    if (calls.length > 0) this.#tap.holdPolls(calls.every(({ holdsPollers }) => holdsPollers));
    this.#hasBegunGroup = true;
    this.jobs.beginGroup();
    outside.beginPhase();
    return () => ({ outsideCalls: [...outside.calls], stubState: outside.stubWrites.overwritten, ...this.jobs.read() });
  }

  async endCalls({ probes }: Experiment, groupEndMs: number): Promise<void> {
    this.groupEndMs = groupEndMs;
    if (probes.length > 0) await this.#session.waiting.rest();
    await this.#noteLeakedTransactions();
    await this.#session.pause();
    this.#observations.hasGotPage ||= [...this.#callers.values()].some(({ hasGotPage }) => hasGotPage);
  }

  /** Serial runs leak such a transaction too, so no comparison shows it. Some frameworks commit just after their answer. */
  async #noteLeakedTransactions(): Promise<void> {
    const tap = this.#tap;
    const findNew = (): (readonly [string, string])[] => [...tap.idleTransactions].filter(([name]) => !tap.leakedTransactions.has(name));
    if (tap.patcher !== null || (await this.#session.waiting.until(() => findNew().length === 0, this.timing.longWaitMs))) return;
    for (const [operation, text] of findNew()) tap.leakedTransactions.set(operation, text);
  }

  takeCrashes(): readonly Crash[] {
    return this.#session.deployment.crashes.splice(0);
  }

  async carryOut(): Promise<Omit<Outcome, 'prepared'>> {
    const { calls, schedule, isTwin = false } = this.#experiment;
    this.#observations.count++;
    this.#tap.pollLocks.isEnabled =
      (schedule.kind === 'serial' && schedule.hold === undefined) || ['late-job', 'replay'].includes(schedule.kind);
    this.#session.outside.beginExperiment(this.state, isTwin ? 2 : 1);
    const whole = await runPhases(this, this.#experiment, faultOf(this.#experiment)?.run).finally(() => this.#endLag());
    const observed = this.jobs.withoutQueues(whole, this.#experiment, this.#stall !== undefined);
    const outcome: Outcome = {
      ...observed,
      ...(this.#tap.patcher && { patchReport: this.#tap.patcher.takeReport() }),
      ...(this.#loginWait && calls[1] && { loginLock: findLoginLock(this.#loginWait, calls[1].id, observed.steps) }),
      ...(this.#hasNeededPollers && { hasNeededPollers: true }),
      ...(this.#stall && { stall: this.#stall }),
      heldMs: nominalHoldOf(observed.heldMs),
    };
    return this.#session.storedCode.annotate(withLines(outcome, this.#tap.traced));
  }
}
