/** Carries out one experiment on the processes as they are. */
import type { Contents } from '../../database-changes/index.ts';
import {
  type Answer,
  copyState,
  type Experiment,
  firstIdOf,
  type OperationCall,
  type Outcome,
  runSchedule,
  type Stage,
  type Timing,
  throughViews,
  withLines,
} from '../../experiments/index.ts';
import { sendTo } from '../network/http-messages.ts';
import type { Tap } from '../network/tap.ts';
import type { Caller } from './caller.ts';
import { findLoginLock, type LoginWait, observeWait } from './login-lock.ts';
import type { Session } from './session.ts';

/** The judge puts the length of a hold into its serial runs, and reuses those only if it is the same. */
const nominalHoldOf = (ms: number): number => [0, 16, 64, 256].find((each) => each >= ms) ?? 1000 * Math.ceil(ms / 1000);
const PROBE = { method: 'GET', path: '/lightcone-probe', headers: { host: 'localhost' }, body: Buffer.alloc(0) };

/** What the experiments of a search have shown so far. */
export interface Observations {
  /** Whether an instance serves only one request at a time. Undefined until a request has had to wait. */
  servesInTurn?: boolean;
  hasGotPage: boolean;
  /** For each operation that was watched for the long wait: whether its work was over when the polls found nothing. */
  readonly drains: Map<string, boolean>;
  /** The number of experiments. */
  count: number;
}

export class RealStage implements Stage {
  readonly instances: Tap;
  readonly timing: Timing;
  /** A request of Lightcone's own may have changed the outcome. */
  isSpoiled = false;
  /** The date at which the last call of the group ended. */
  groupEndMs = 0;
  readonly #session: Session;
  readonly #experiment: Experiment;
  readonly #observations: Observations;
  readonly #callers = new Map<number, Caller>();
  #loginWait: LoginWait | null = null;

  constructor(session: Session, experiment: Experiment, timing: Timing, observations: Observations) {
    this.#session = session;
    this.#experiment = experiment;
    this.#observations = observations;
    this.instances = session.deployment.tap;
    this.timing = timing;
  }

  get nowMs(): number {
    return performance.now();
  }

  callerOf(id: number): Caller {
    return this.#callers.get(id) as Caller;
  }

  begin(call: OperationCall, delayMs: number): void {
    const streamName = `${call.id} ${this.#experiment.isTwin === true}`;
    this.#callers.set(call.id, this.#session.call(call, { state: this.#session.test.state, streamName, delayMs }));
  }

  /** A wait for background work ends when the workers have no job left, if a whole wait has shown that nothing comes after that. */
  async sleep(wantedMs: number): Promise<void> {
    const { waiting } = this.#session;
    const { drains } = this.#observations;
    const { schedule, settleMs, prefix, calls } = this.#experiment;
    const { longWaitMs, quietMs } = this.timing;
    // A serial run has to meet the same timeouts of the service as the overlap did.
    const isSerialHold = schedule.kind === 'serial' && schedule.hold !== undefined && this.instances.heldCount > 0;
    if (schedule.kind === 'retry' || isSerialHold) return void (await waiting.sleep(wantedMs));
    const ms = Math.min(wantedMs, Math.max(settleMs, longWaitMs));
    const isDrained = (): boolean => this.instances.isDrained;
    const [only] = calls;
    if (ms === longWaitMs && calls.length === 1 && only !== undefined && !drains.has(only.operation)) {
      const endMs = this.nowMs + ms;
      const [wasDrained, { activity }] = [await waiting.sleep(ms, isDrained), this.instances.routine];
      await waiting.sleep(endMs - this.nowMs);
      return void drains.set(only.operation, wasDrained && activity === this.instances.routine.activity);
    }
    const allDrain = [...prefix, ...calls].every((call) => call.settleMs <= quietMs || drains.get(call.operation) === true);
    await waiting.sleep(
      ms,
      allDrain && calls.length + prefix.length > 0 && ms <= longWaitMs && schedule.kind !== 'redelivery' ? isDrained : undefined,
    );
  }

  async until(condition: () => boolean, limitMs?: number): Promise<boolean> {
    if (await this.#session.waiting.until(condition, limitMs)) return true;
    const [held, waiting] = this.#experiment.calls.map(({ id }) => this.#callers.get(id));
    if (this.#experiment.schedule.kind === 'overlap' && this.instances.heldCount > 0 && held !== undefined && waiting?.answer === null)
      this.#loginWait ??= observeWait(held, waiting, this.instances);
    if (this.instances.heldCount > 0 && this.instances.awaitingLinks.length === 0) await this.#findOutWhyNothingMoves();
    return condition();
  }

  /** A request that waits behind a held one may wait for a lock in the service, or for a server with one worker. */
  async #findOutWhyNothingMoves(): Promise<void> {
    const instance = this.#session.deployment.fronts.find(({ serving }) => serving.size === 2);
    if (instance === undefined || this.#observations.servesInTurn !== undefined) return;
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

  slowDownRows(tables: readonly string[]): Promise<boolean> {
    return (this.#session.contents as Contents).slowDownRows(tables);
  }

  async recover(): Promise<void> {
    if (this.#session.deployment.instances.some(({ isUp }) => !isUp)) await this.#session.start();
  }

  /** Runs a call of the prefix, or a probe. */
  async #callAlone(call: OperationCall, state: unknown): Promise<Answer> {
    // A process may remember the tokens of earlier experiments, so these must not come again.
    const caller = this.#session.call(call, { state, streamName: `before ${call.id} ${this.#observations.count}`, delayMs: 0 });
    caller.allow();
    await this.until(() => caller.answer !== null);
    return caller.answer as Answer;
  }

  async #runPrefix(): Promise<Outcome['prefixAnswers']> {
    const answers: Outcome['prefixAnswers'][number][] = [];
    for (const call of this.#experiment.prefix) {
      this.instances.beginPhase();
      const answer = await this.#callAlone(call, this.#session.test.state);
      // The statements of a job may be taken for those of the request. The survey would see a limit in that, so it gets none of them.
      const own = call.settleMs > this.timing.quietMs ? [] : this.instances.steps.filter(({ isBackground }) => !isBackground);
      answers.push({ ...answer, signatures: own.map((step) => `${step.signature} ${step.isEmpty}`) });
      await this.sleep(call.settleMs);
      await this.recover();
    }
    return answers;
  }

  /** Each probe is sent twice, because an answer may say whether it came from a cache. */
  async #runProbes(state: unknown): Promise<readonly Answer[]> {
    const answers: Answer[] = [];
    for (const probe of this.#experiment.probes) {
      await this.#callAlone(probe, copyState(state));
      answers.push(await this.#callAlone(probe, copyState(state)));
    }
    if (answers.length > 0) await this.#session.waiting.rest();
    return answers;
  }

  async carryOut(): Promise<Omit<Outcome, 'prepared'>> {
    const { instances: tap } = this;
    const { deployment, outside, test, views } = this.#session;
    const { prefix, calls, schedule, settleMs, isTwin = false } = this.#experiment;
    const contents = this.#session.contents as Contents;
    this.#observations.count++;
    outside.beginExperiment(test.state, isTwin ? 2 : 1);
    const prefixStartMs = Date.now();
    const prefixAnswers = await this.#runPrefix();
    const prefixChanges = prefix.length === 0 ? [] : await contents.takeChanges();
    const tables = calls.every((call) => call.tables !== undefined) ? calls.flatMap((call) => call.tables ?? []) : undefined;
    await contents.spreadCounters(firstIdOf(this.#experiment), tables);
    const [stateOfProbes, startMs] = [copyState(test.state), Date.now()];
    outside.beginPhase();
    tap.beginPhase();
    tap.isSlow = isTwin;
    const group = await runSchedule(this, calls, schedule);
    this.groupEndMs = Date.now();
    await this.sleep(settleMs);
    await this.recover();
    tap.isSlow = false;
    const steps = tap.steps.map((step) => throughViews(step, views));
    const [outsideCalls, stubState] = [[...outside.calls], outside.stubWrites.overwritten];
    const probeAnswers = await this.#runProbes(stateOfProbes);
    await this.#session.pause();
    this.#observations.hasGotPage ||= [...this.#callers.values()].some(({ hasGotPage }) => hasGotPage);
    const heldMs = nominalHoldOf(group.heldMs);
    const [changes, crashes] = [await contents.takeChanges(), deployment.crashes.splice(0)];
    const durationMs = Date.now() - prefixStartMs;
    const outcome: Outcome = {
      ...group,
      ...(tap.patcher && { patchReport: tap.patcher.takeReport() }),
      ...(this.#loginWait && calls[1] && { loginLock: findLoginLock(this.#loginWait, calls[1].id, steps) }),
      heldMs,
      prefixAnswers,
      probeAnswers,
      prefixChanges,
      changes,
      outsideCalls,
      stubState,
      steps,
      crashes,
      startMs,
      durationMs,
    };
    return withLines(outcome, tap.traced);
  }
}
