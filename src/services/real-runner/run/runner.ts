/** Real processes as a runner of experiments. Starts are slow, so the processes live on as long as the comparison allows it. */

import { LightconeError } from '../../../base/core/index.ts';
import {
  type Ability,
  type Experiment,
  type ExperimentReply,
  type ExperimentRequest,
  isWholeRun,
  type Outcome,
  type Patch,
  REAL_TIME_ABILITIES,
  type Runner,
  refusalsIn,
  SKIPPED_TIME_ABILITIES,
  type Timing,
  type Work,
} from '../../experiments/index.ts';
import type { LearntQueues } from '../../queues/index.ts';
import { changesDatabase } from '../../steps/index.ts';
import { hasRows } from '../../stores/index.ts';
import type { LearntRoutine } from '../network/routine.ts';
import type { Instance } from './instance.ts';
import { complaintIn } from './output.ts';
import { type Effort, ReplayedStates } from './replayed-states.ts';
import type { Session } from './session.ts';
import { type Observations, RealStage } from './stage.ts';
import { CurrentStart } from './starting-states.ts';

export const LONG_WAIT_MS = 1500;
/** Outlasts a lease or a sweeper of one minute. */
export const RECOVERY_MS = 65_000;
/** Outlasts a lease of one hour. */
export const LONGEST_STALL_MS = 3_900_000;
/** Times in whole seconds have to differ between a run and its twin. */
const TWIN_SHIFT_MS = 1000;
/** A login that expires sooner is renewed before an experiment. */
const LOGIN_MARGIN_MS = 10_000;

/** Shorter than the time for which services usually pin a client to the primary after a write. */
export const LAG_MS = 500;
const LINGER_MS = 200;
const LONGEST_SILENT_START_MS = 3000;

const keyOfTwins = ({ prefix, calls, schedule }: Experiment): string =>
  JSON.stringify([[prefix, calls].map((list) => list.map(({ operation, id }) => [operation, id])), schedule]);

/** What experiments have shown about the services, as plain data. It holds in every session of the program. */
export interface LearntBehaviour {
  readonly routine: LearntRoutine;
  readonly queues: LearntQueues;
  readonly drains: ReadonlyMap<string, boolean>;
  readonly delayedJobsMs: number;
  readonly servesInTurn: boolean | undefined;
  readonly remembersDate: boolean;
}

/** Opens the session. Close the session even if it rejects. */
export async function openRunner(session: Session): Promise<RealRunner> {
  await session.open();
  await session.watchContents().finally(session.deployment.checkResources);
  return createRunner(session);
}

export function createRunner(session: Session): RealRunner {
  const recorded = session.program.recording?.program;
  return new RealRunner(session, session.startMs, recorded && new ReplayedStates(session, recorded));
}

export class RealRunner implements Runner {
  readonly isRealTime = true;
  readonly timing: Timing;
  readonly instanceNames: readonly string[];
  readonly frontCount: number;
  readonly hasSeveralInstances: boolean;
  readonly observations: Observations = {
    hasGotPage: false,
    drains: new Map(),
    lateWrites: new Map(),
    lostJobs: new Set(),
    delayedJobsMs: 0,
    count: 0,
  };
  /** Undefined without a recording. */
  readonly states: ReplayedStates | undefined;
  /** Told of each outcome. */
  onOutcome = (_experiment: Experiment, _outcome: Outcome): void => undefined;
  readonly #session: Session;
  readonly #programAbilities: Ability[] = [];
  /** Null without a recording. */
  readonly #start: CurrentStart | null;
  readonly #groupEnds = new Map<string, number>();
  /** The refusals that operations also get with a new login. */
  readonly #usualRefusals = new Set<string>();
  /** The processes have served no experiment. */
  #isFresh = true;
  /** A process may still be working on a request that was given up, or may depend on files that are to be put back. */
  #needsRestart = false;
  #repeatedWithNewTokens: Experiment | undefined;
  /** A process has ended since `prepare`. */
  #hasRestarted = false;
  /** Unused instances have to be restarted too, so that files can be put back or connections get a patch. */
  #mustStopAll = false;
  #keepsLoginsInMemory = false;
  #isCarryingOut = false;
  /** The signatures of what each instance wrote by itself before the first experiment. */
  #writesOfStart: readonly (readonly [Instance, string])[];

  /** `startMs` is the date before `setup`. */
  constructor(session: Session, startMs: number, states?: ReplayedStates) {
    const { program, deployment, waiting } = session;
    this.#session = session;
    this.states = states;
    this.#start = states === undefined ? null : new CurrentStart(states);
    this.#writesOfStart = deployment.instances.flatMap((instance) =>
      [...instance.backgroundWrites].filter((each) => !instance.writesBeforeListening.has(each)).map((each) => [instance, each] as const),
    );
    this.instanceNames = deployment.instances.map(({ name }) => name);
    this.frontCount = deployment.fronts.length;
    this.hasSeveralInstances = new Set(deployment.instances.map(({ service }) => service)).size < deployment.instances.length;
    if (deployment.replication) this.#programAbilities.push('lag');
    if (!program.runsTests) this.#programAbilities.push('replay');
    const migrates = deployment.tap.control.steps.some((step) => step.isBackground && hasRows(step.peer) && changesDatabase(step));
    if (!program.runsTests && this.frontCount > 1 && migrates) this.#programAbilities.push('start');
    const { observations } = this;
    const hasWorkers = deployment.instances.some(({ endpoint }) => endpoint === null);
    this.timing = {
      setupDateMs: startMs - TWIN_SHIFT_MS,
      roundTripMs: 5,
      quietMs: waiting.quietMs,
      slackMs: 50 + 6 * waiting.quietMs,
      retryMs: 100,
      longestHoldMs: 3000,
      stallMs: 8000,
      longestStallMs: LONGEST_STALL_MS,
      lagMs: LAG_MS,
      get longWaitMs() {
        const { routine } = deployment.tap;
        return Math.max(
          program.settleMs ?? 0,
          observations.delayedJobsMs,
          hasWorkers || !routine.isEmpty || session.watchesLonger ? routine.longestPauseMs : LONG_WAIT_MS,
        );
      },
      recoveryMs: RECOVERY_MS,
    };
  }

  get abilities(): readonly Ability[] {
    return [
      ...REAL_TIME_ABILITIES,
      ...this.#programAbilities,
      ...(this.#session.deployment.clock.obstacle === null ? SKIPPED_TIME_ABILITIES : []),
    ];
  }

  get servesInTurn(): boolean {
    return this.observations.servesInTurn === true;
  }

  get learnt(): LearntBehaviour {
    const { drains, delayedJobsMs, servesInTurn } = this.observations;
    const { deployment, time } = this.#session;
    const { routine, jobs } = deployment.tap;
    return { routine: routine.learnt, queues: jobs.data.learnt, drains, delayedJobsMs, servesInTurn, remembersDate: time.remembersDate };
  }

  /** Adds what another session has learnt. */
  adopt({ routine, queues, drains, delayedJobsMs, servesInTurn, remembersDate }: LearntBehaviour): void {
    const { observations } = this;
    this.#session.deployment.tap.routine.adopt(routine);
    this.#session.deployment.tap.jobs.data.adopt(queues);
    for (const [operation, isDrained] of drains)
      if (observations.drains.get(operation) !== false) observations.drains.set(operation, isDrained);
    observations.delayedJobsMs = Math.max(observations.delayedJobsMs, delayedJobsMs);
    if (servesInTurn !== undefined) observations.servesInTurn ??= servesInTurn;
    if (!remembersDate || this.#session.time.remembersDate) return;
    this.#session.time.remembersDate = true;
    if (!this.#isFresh) this.#requireRestart();
  }

  usesUpStart(operation: string): boolean {
    return this.#start?.isUsedUpBy(operation) === true;
  }

  async run(work: Work<void>, goesOn: () => boolean): Promise<void> {
    for (let next = work.next(); !next.done; ) {
      next = work.next(await this.reply(next.value));
      if (!goesOn()) return;
    }
  }

  /** After the last experiment: sees whether work of earlier ones is still coming. */
  async linger(): Promise<void> {
    const { waiting, deployment } = this.#session;
    await waiting.sleep(LINGER_MS);
    if (deployment.tap.resume()) await waiting.rest();
  }

  reply(request: ExperimentRequest): Promise<ExperimentReply> {
    return this.#reply(request).finally(this.#session.deployment.checkResources);
  }

  async #reply({ experiment, processes }: ExperimentRequest): Promise<ExperimentReply> {
    try {
      if (experiment.patch !== undefined) await this.#usePatch(experiment.patch);
      // Interval timers count from process start, so every periodic experiment needs new processes too.
      if (experiment.schedule.kind === 'periodic' || isWholeRun(experiment)) this.#requireRestart();
      const reply = await this.#carryOut(experiment, processes);
      const repeat = async (restarts: boolean): Promise<Outcome> => {
        if (restarts) this.#requireRestart();
        return (await this.#carryOut({ ...experiment, isTwin: false }, 'any')).outcome;
      };
      const mayRepeat = processes === 'any' || processes === 'traced';
      if (mayRepeat && (await this.#session.time.checkDate(experiment, reply.outcome, repeat))) this.#requireRestart();
      this.onOutcome(experiment, reply.outcome);
      return { ...reply, ...(this.states && { keptBuilds: this.states.pruneBuilds() }) };
    } catch (error) {
      const instance = this.#session.deployment.instances.find(({ name }) => error instanceof LightconeError && error.data.node === name);
      // An instance that stays down after an experiment is a finding. One that does not start on restored data ends the search.
      if (instance === undefined || !this.#isCarryingOut) throw error;
      this.#isCarryingOut = false;
      await this.#renew();
      const [problem = '', ...printed] = (error as Error).message.split('\n');
      const complaint = complaintIn(printed.map((line) => line.trim()));
      const summary = problem
        .replace(/; [^;]*$/, () => (complaint ? ` (${complaint})` : ''))
        .replace('does not start', 'does not start again');
      return { outcome: null, isFresh: true, breakdown: { kind: 'stays-down', service: instance.service, error: '', summary } };
    }
  }

  async #carryOut(experiment: Experiment, processes: ExperimentRequest['processes']) {
    for (;;) {
      const reply = await this.#attempt(experiment, processes);
      if (reply !== null) return reply;
    }
  }

  #requireRestart(): void {
    [this.#isFresh, this.#needsRestart, this.#mustStopAll] = [false, true, true];
  }

  /** What a service writes as it starts is no effect of a call. A worker may be silent for a moment before it has written all of that. */
  async #awaitWritesOfStart(): Promise<void> {
    const { waiting, contents, deployment } = this.#session;
    const hasCome = ([instance, signature]: readonly [Instance, string]): boolean => instance.backgroundWrites.has(signature);
    deployment.tap.isStarting = true;
    await waiting.until(() => this.#writesOfStart.every(hasCome), LONGEST_SILENT_START_MS);
    await waiting.rest();
    deployment.tap.isStarting = false;
    // The others were jobs of `prepare`.
    this.#writesOfStart = this.#writesOfStart.filter(hasCome);
    await contents?.takeChanges();
  }

  async #renew(): Promise<void> {
    await (this.#start?.build('restart') ?? this.#session.renew());
    await this.#awaitWritesOfStart();
    [this.#isFresh, this.#needsRestart, this.#hasRestarted] = [true, false, false];
  }

  /** Trials reuse the processes unless connections stay open: an open connection keeps its old patch and prepared statements. */
  async #usePatch(patch: Patch): Promise<void> {
    const { tap } = this.#session.deployment;
    const earlier = tap.patcher;
    if (!this.#session.usePatch(patch)) return;
    await this.#session.beginTrial(earlier);
    const servers = [earlier?.patch, patch].flatMap((each) =>
      each?.kind === 'statements' && each.lockedReads.length + each.sections.length > 0 ? each.server : [],
    );
    this.#mustStopAll ||= [...tap.links].some(({ peer }) => servers.some((server) => server === peer));
    [this.#isFresh, this.#needsRestart] = [false, this.#needsRestart || this.#mustStopAll];
    this.#start?.forget();
  }

  async #restart(): Promise<boolean> {
    const session = this.#session;
    const { instances, fileStates } = session.deployment;
    await Promise.all(instances.filter(({ isUsed }) => isUsed || this.#mustStopAll).map((instance) => instance.stop()));
    if (!(await session.restore()) || !(await session.startOnRestoredFiles())) return false;
    await this.#awaitWritesOfStart();
    await fileStates.saveAfterRestart();
    [this.#isFresh, this.#needsRestart, this.#hasRestarted] = [true, false, true];
    return true;
  }

  #noteBuilt(effort: Effort | null): void {
    if (effort !== null) [this.#isFresh, this.#needsRestart, this.#hasRestarted] = [effort === 'restart', false, false];
  }

  /** Returns false if the outcome may be due to a starting state that was used up. That state has then been built again. */
  async #holdsOnStart(
    start: CurrentStart,
    experiment: Experiment,
    outcome: Outcome,
    wasRestarted: boolean,
    loginNeededUntilMs: number,
  ): Promise<boolean> {
    // A token may have expired while time was skipped. The date is set back after the experiment, so use the later of the two dates.
    const dateMs = Math.max(this.#session.deployment.clock.dateMs, loginNeededUntilMs);
    const hasExpired = this.#session.test.logins?.tokenEndsMs.some((ms) => ms > performance.timeOrigin && ms <= dateMs);
    const needsTokens = hasExpired && this.#repeatedWithNewTokens !== experiment && refusalsIn(experiment, outcome).length > 0;
    if (needsTokens) this.#repeatedWithNewTokens = experiment;
    const effort = needsTokens ? 'rebuild' : start.judge(experiment, outcome);
    if (effort === null) return this.#checkRefusals(start, experiment, outcome);
    this.#keepsLoginsInMemory ||= wasRestarted && !needsTokens && refusalsIn(experiment, outcome).length > 0;
    const needed = (wasRestarted && this.states?.isLoaded !== true) || this.#needsRestart ? 'restart' : effort;
    await start.build(needed);
    this.#noteBuilt(needed);
    return false;
  }

  /** Returns false if a refused call fails alone too, so that the loaded state has been replaced by a replay. */
  async #checkRefusals(start: CurrentStart, experiment: Experiment, outcome: Outcome): Promise<boolean> {
    for (const call of start.findDoubtedCalls(experiment, outcome)) {
      const schedule = { kind: 'serial', turns: [{ id: call.id }] } as const;
      const alone = { ...experiment, prefix: [], calls: [call], schedule, settleMs: call.settleMs, probes: [], isTwin: false };
      for (let isDone = false; !isDone; ) isDone = (await this.#attempt(alone, 'any')) !== null;
      if (this.states?.isLoaded !== true) return false;
    }
    return true;
  }

  /** Brings the program into its first state. */
  async #reset(mustBeFresh: boolean): Promise<void> {
    if (this.#isFresh) return;
    const session = this.#session;
    const restarts = mustBeFresh || this.#needsRestart || session.deployment.instances.some(({ isUp }) => !isUp);
    const hasLostLogins = this.#keepsLoginsInMemory && (restarts || this.#hasRestarted);
    const needsPrepare = hasLostLogins || session.test.logins?.hasExpired(session.deployment.clock.dateMs + LOGIN_MARGIN_MS) === true;
    if (needsPrepare || session.hasFutureCheckpoint || !(await (restarts ? this.#restart() : session.restore()))) await this.#renew();
  }

  /** Null: the experiment has to be carried out again. */
  async #attempt(
    experiment: Experiment,
    processes: ExperimentRequest['processes'],
  ): Promise<{ readonly outcome: Outcome; readonly isFresh: boolean } | null> {
    const [session, { clock }] = [this.#session, this.#session.deployment];
    const key = keyOfTwins(experiment);
    const effort = this.#needsRestart ? 'restart' : this.#hasRestarted && this.#keepsLoginsInMemory ? 'rebuild' : 'continue';
    // A startup experiment resets the servers itself.
    if (experiment.schedule.kind !== 'start') {
      this.#noteBuilt((await this.#start?.enter(experiment, effort)) ?? null);
      await this.#reset(processes !== 'any' && processes !== 'traced');
    }
    // Its outcome may become the evidence of a finding.
    const traced = processes === 'own' || processes === 'traced' ? session.deployment.instances : [];
    for (const { sources } of traced) sources.startTracing();
    if (traced.length > 0) await session.waiting.rest();
    const [isFresh, wasRestarted, starts] = [this.#isFresh, this.#hasRestarted, session.deployment.startCount];
    const stage = new RealStage(session, experiment, this.timing, this.observations);
    const { prefix, calls, patch, schedule, settleMs, isTwin, mayShareTimes } = experiment;
    const isIdle =
      prefix.length + calls.length === 0 && patch === undefined && schedule.kind === 'serial' && settleMs <= this.timing.longWaitMs;
    const shiftMs = isTwin === true && !mayShareTimes ? (this.#groupEnds.get(key) ?? 0) + TWIN_SHIFT_MS - clock.dateMs : 0;
    this.#isCarryingOut = true;
    const { outcome: observed, needsRestart } = await session.time.run(async () => {
      if (shiftMs > 0) await session.waiting.sleep(shiftMs);
      session.deployment.tap.routine.isLearning = isIdle;
      return stage.carryOut();
    });
    session.deployment.tap.routine.isLearning = false;
    this.#isCarryingOut = false;
    for (const { sources } of traced) sources.stopTracing();
    const hasLostProcess = session.deployment.startCount > starts;
    const { mustRepeat, mustRestart, hasChangedFiles } = await session.fileReview.review(experiment, observed, hasLostProcess);
    const outcome = { ...observed, hasChangedFiles };
    this.#isFresh = false;
    this.#hasRestarted ||= hasLostProcess;
    this.#needsRestart = [outcome.answers, outcome.prefixAnswers, outcome.probeAnswers].flat().some(({ error }) => error === 'LC_TIMEOUT');
    if (experiment.isTwin !== true) this.#groupEnds.set(key, Math.min(clock.dateMs, stage.groupEndMs));
    this.#mustStopAll = mustRestart || needsRestart || stage.jobs.hasJobInMemory || isWholeRun(experiment);
    this.#needsRestart ||= this.#mustStopAll;
    const { hasLateFile } = session.deployment.sqlite;
    if (hasLateFile) await session.readStoredCode();
    if (stage.isSpoiled || mustRepeat || hasLateFile) return null;
    const { logins } = session.test;
    if (logins === null || isWholeRun(experiment)) return { outcome, isFresh: isFresh || isWholeRun(experiment) };
    const endsWithoutClient = outcome.stall !== undefined || (schedule.kind === 'retry' && outcome.hit?.step.isBackground === true);
    const loginNeededUntilMs = endsWithoutClient && experiment.probes.length === 0 ? stage.lastRequestMs : stage.groupEndMs;
    // A server-side login session may expire during a stall or a long wait.
    const mayBeGone = hasLostProcess || outcome.stall !== undefined || (schedule.kind === 'retry' && schedule.waitMs >= RECOVERY_MS);
    const prepared = { texts: logins.texts, hasExpired: logins.hasExpired(loginNeededUntilMs), mayBeGone };
    if (this.#start !== null && experiment.start !== undefined) {
      const replayFailures = this.#start.failures ?? {};
      return (await this.#holdsOnStart(this.#start, experiment, outcome, wasRestarted, loginNeededUntilMs))
        ? { outcome: { ...outcome, prepared, replayFailures }, isFresh }
        : null;
    }
    const refusals = refusalsIn(experiment, outcome).map((refusal) => JSON.stringify(refusal));
    const isUnusual = refusals.some((refusal) => !this.#usualRefusals.has(refusal));
    if (isUnusual && logins.mayBeGone([401], Date.now(), wasRestarted) && !mayBeGone)
      return this.#attemptWithNewLogins(experiment, refusals, wasRestarted);
    if (!mayBeGone) for (const refusal of refusals) this.#usualRefusals.add(refusal);
    return { outcome: { ...outcome, prepared }, isFresh };
  }

  /** The logins of `prepare` may have gone with a process, or with time. */
  async #attemptWithNewLogins(experiment: Experiment, refusals: readonly string[], wasRestarted: boolean) {
    await this.#renew();
    const reply = await this.#attempt(experiment, 'fresh');
    this.#keepsLoginsInMemory ||= wasRestarted && refusals.some((refusal) => !this.#usualRefusals.has(refusal));
    return reply;
  }
}
