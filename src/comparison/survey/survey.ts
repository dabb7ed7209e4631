/** Finds out for each operation what has to come before it, which data it uses, how long its background work takes, and where its limit is. */

import {
  type Experiment,
  LostStart,
  MOST_CALLS,
  type OperationCall,
  type Outcome,
  type RecordedOperation,
  type RecordedOperations,
  type ServiceStep,
  type Timing,
  type Work,
} from '../../experiments/index.ts';
import { type DataUse, hiddenWrites, intersects, joinUses, MEMORY } from '../cases/data-use.ts';
import { Starts, whyHidden } from '../cases/recorded-cases.ts';
import type { Trial } from '../effects/effects.ts';
import { isReader } from '../effects/effects.ts';
import type { Knowledge } from '../judge.ts';
import { type ChoiceGroup, groupChoices, limitIn, shapeOfCall } from './choices.ts';
import { answersDiffer, examineMemory, findWritersOfMemory } from './memory.ts';
import { PeriodicWork } from './periodic-work.ts';

/** An operation with the choices of its `random`. */
export interface Action {
  readonly operation: string;
  readonly variant: number;
}

export interface Profile {
  readonly operation: string;
  /** The operations after which it succeeds and has an effect. */
  readonly needs: readonly string[];
  readonly data: DataUse;
  readonly settleMs: number;
  readonly hasChoices: boolean;
  readonly isReader: boolean;
  /** A reader whose answer may come from a cache, so that the databases do not show it. */
  readonly isCached: boolean;
  /** It changes a database or a host, or what a later call answers. */
  readonly hasEffect: boolean;
  /** Null: no limit was met. */
  readonly nearLimit: NearLimit | null;
  /** The choices of its `random.pick`, grouped by how they behave. The first group has the first choice. */
  readonly choices: readonly ChoiceGroup[];
  /** Names the choices that do not meet their like. */
  readonly untriedChoices?: string | undefined;
}

/** After these repetitions, one more succeeds. `nextVariants` are those of two further calls. */
export interface NearLimit {
  readonly repetitions: readonly Action[];
  readonly nextVariants: readonly [number, number];
}

/** A starting state is slow to reach, so its experiments run while the survey is there. */
export interface RecordedWalk {
  wants(operation: string): boolean;
  /** Called after the survey of the operation. */
  visit(operation: string): Work<void>;
}

/** In real time, an operation whose background work takes longer is repeated as seldom as in a large program. */
const SLOW_SETTLE_MS = 500;
const MOST_IDLE_WATCHES = 5;
const MOST_REPEATED_BYTES = 4_000_000;
const REPETITIONS = { small: 26, large: 12 };
/** A program with more operations gets fewer experiments for each pair. */
const SMALL_PROGRAM = 8;
const MOST_STEPS_IN_SMALL_PROGRAM = 16;

const actionsOf = (operations: readonly string[]): readonly Action[] => operations.map((operation) => ({ operation, variant: 0 }));
const namesOf = (actions: readonly Action[]): readonly string[] => actions.map(({ operation }) => operation);
const succeeded = ({ outcome }: Trial): boolean => outcome.answers.every(({ ok }) => ok);

function* catchLostStart(work: Work<void>): Work<LostStart | undefined> {
  try {
    return void (yield* work);
  } catch (error) {
    if (error instanceof LostStart) return error;
    throw error;
  }
}

export class Survey {
  readonly profiles = new Map<string, Profile>();
  /** For each operation that never succeeded, its first error. */
  readonly failures = new Map<string, string>();
  /** The recorded requests that have no effect without their `winners`. */
  readonly ineffective = new Set<string>();
  /** In real time: an operation sends so many statements that the program counts as large. */
  isCostly = false;
  readonly knowledge: Knowledge;
  readonly timing: Timing;
  readonly starts: Starts;
  readonly #operations: readonly string[];
  readonly #leastSettleMs: number;
  readonly #routine = new PeriodicWork();
  /** A recorded product has timers of many periods, and each needless wait costs real time. */
  readonly #tellsTimersApart: boolean;
  /** What each cached reader no longer reads when it is repeated, if no Redis holds that for it. */
  readonly #cachedInMemory = new Map<string, readonly string[]>();
  #hasShortIds: true | undefined;

  /** `settleMs` is that of the definition. */
  constructor(knowledge: Knowledge, operations: readonly string[], settleMs = 0, recorded?: RecordedOperations) {
    this.starts = new Starts(recorded);
    this.knowledge = knowledge;
    this.timing = knowledge.timing;
    this.#operations = operations;
    this.#leastSettleMs = settleMs;
    this.#tellsTimersApart = knowledge.isRealTime === true && recorded !== undefined;
  }

  get isSmall(): boolean {
    return this.#operations.length <= SMALL_PROGRAM && !this.isCostly;
  }

  get hasPeriodicWork(): boolean {
    return this.#routine.exists;
  }

  /** The longest pause between two polls of a worker. */
  get pollMs(): number {
    return this.#routine.pollMs();
  }

  /** Whether a worker also takes this step when there is no job, and then finds nothing. */
  isPoll({ signature, idleSignature = signature }: ServiceStep): boolean {
    return this.#routine.has(idleSignature);
  }

  /** Without the polls and heartbeats. */
  stepsOf({ steps }: Outcome): readonly ServiceStep[] {
    return steps.filter(({ signature }) => !this.#routine.has(signature));
  }

  useOf(outcome: Outcome): DataUse {
    const steps = this.stepsOf(outcome);
    return joinUses([...steps, { reads: [], writes: hiddenWrites(steps, outcome) }]);
  }

  callOf({ operation, variant }: Action, id: number, instance = 0): OperationCall {
    const profile = this.profiles.get(operation);
    if (profile === undefined) return { operation, id, variant, instance, settleMs: this.timing.quietMs };
    const tables = profile.data.writes.flatMap((name) => /^mysql (.+)/.exec(name)?.[1] ?? []);
    return { operation, id, variant: profile.hasChoices ? variant : 0, instance, settleMs: profile.settleMs, tables };
  }

  /** A serial run of `calls`. */
  experimentOf(before: readonly Action[], calls: readonly OperationCall[], probes: readonly OperationCall[] = []): Experiment {
    const start = this.starts.of(namesOf(before), namesOf(calls));
    return {
      prefix: before.map((action, i) => this.callOf(action, MOST_CALLS + 1 + i)),
      calls,
      schedule: { kind: 'serial', turns: calls.map(({ id }) => ({ id })) },
      settleMs: Math.max(this.timing.quietMs, ...calls.map(({ settleMs }) => settleMs)),
      probes,
      hasShortIds: this.#hasShortIds,
      ...(start && { start }),
    };
  }

  /** Operations that need others may come before them in the definition, so those that fail are tried again while others succeed. */
  *#surveyWritten(operations: readonly string[]): Work<void> {
    this.failures.clear();
    const tried = new Map(operations.map((operation) => [operation, new Map<string, Trial>()]));
    for (const mustHaveEffect of [true, false])
      for (let known = -1; known < this.profiles.size; ) {
        known = this.profiles.size;
        for (const [operation, attempts] of tried) {
          const found = this.profiles.has(operation) ? undefined : yield* this.#findNeeds(operation, attempts, mustHaveEffect);
          if (found !== undefined) this.profiles.set(operation, yield* this.#profile(operation, found));
        }
      }
    for (const [operation, attempts] of tried)
      if (!this.profiles.has(operation)) this.failures.set(operation, attempts.get('')?.outcome.answers[0]?.error ?? 'no answer');
  }

  *#surveyRecorded({ name: operation, request }: RecordedOperation): Work<void> {
    const found = yield* this.#tryWithFittingIds(this.experimentOf([], [this.callOf({ operation, variant: 0 }, 1)]));
    const mayWriteLater = succeeded(found) && this.starts.whyNotReplayed(found) !== null;
    const reason = this.starts.whyNotReplayed(
      mayWriteLater ? yield* this.tryOut({ ...found.experiment, settleMs: this.timing.longWaitMs }) : found,
    );
    // As a probe, a recorded request would run in states in which it was never sent.
    if (reason === null) this.profiles.set(operation, { ...(yield* this.#profile(operation, found)), isCached: false });
    else this.knowledge.outcomes.replayFailures.set(operation, `${operation} (${request}) no longer replays: ${reason}`);
  }

  /** Looks for the operation that has kept a recorded request from working. */
  *#surveyLoser({ name: operation, winners = [] }: RecordedOperation): Work<void> {
    const { starts } = this;
    for (const start of winners.flatMap((winner) => (this.profiles.has(winner) && starts.recorded?.startsOf(winner, operation)[0]) || [])) {
      starts.choose([operation], start);
      const found = yield* this.tryOut(this.experimentOf([], [this.callOf({ operation, variant: 0 }, 1)]));
      if (starts.whyNotReplayed(found) === null)
        return void this.profiles.set(operation, { ...(yield* this.#profile(operation, found)), isCached: false });
    }
    this.ineffective.add(operation);
  }

  *#walkRecording(operations: readonly RecordedOperation[], walk?: RecordedWalk): Work<void> {
    for (const operation of operations.toSorted((a, b) => Number(a.isPageView === true) - Number(b.isPageView === true))) {
      if (walk?.wants(operation.name) === false) continue;
      const { name, request } = operation;
      const survey = operation.winners === undefined ? this.#surveyRecorded(operation) : this.#surveyLoser(operation);
      const lost = (yield* catchLostStart(survey)) ?? (walk && (yield* catchLostStart(walk.visit(name))));
      if (lost === undefined) continue;
      if (!this.profiles.delete(name) && operation.winners !== undefined) this.ineffective.add(name);
      else this.knowledge.outcomes.replayFailures.set(name, `${name} (${request}) could not be compared: ${lost.message}`);
    }
    // The first operation of a pair has to be the earlier request.
    for (const profile of operations.flatMap(({ name }) => this.profiles.get(name) ?? [])) {
      this.profiles.delete(profile.operation);
      this.profiles.set(profile.operation, profile);
    }
  }

  *run(walk?: RecordedWalk): Work<void> {
    const { starts } = this;
    const { operations = [], ambientEffects = [], end } = starts.recorded ?? {};
    for (const { kind, place } of ambientEffects) if (kind === 'insert') this.knowledge.effects.pageTables.add(place);
    // If no state can be reached, each operation gives its own reason below.
    yield* catchLostStart(this.#learnRoutine());
    yield* this.#surveyWritten(this.#operations.filter((operation) => !starts.isRecorded(operation)));
    yield* this.#walkRecording(operations, walk);
    if (end !== undefined) {
      const waiting = [...this.failures.keys()];
      for (const operation of waiting) starts.choose([operation], end);
      yield* this.#surveyWritten(waiting);
    }
    for (const profile of [...this.profiles.values()])
      if (profile.isReader && profile.data.reads.includes(MEMORY) && !starts.isRecorded(profile.operation))
        yield* findWritersOfMemory(this, profile);
    const { writes } = joinUses([...this.profiles.values()].map(({ data }) => data));
    for (const [operation, reads] of this.isSmall ? this.#cachedInMemory : [])
      if (intersects(reads, writes)) this.knowledge.outcomes.statefulOperations.add(operation);
  }

  *tryOut(experiment: Experiment): Work<Trial> {
    const { outcomes } = this.knowledge;
    // What one operation has left in memory may decide the result of another.
    const isFresh = outcomes.needsFreshProcesses(experiment) || (this.isSmall && outcomes.statefulOperations.size > 0);
    return { experiment, outcome: (yield* outcomes.run(experiment, isFresh ? 'fresh' : 'any')).outcome };
  }

  *#learnRoutine(): Work<void> {
    const { effects } = this.knowledge;
    for (let left = this.#tellsTimersApart ? MOST_IDLE_WATCHES : 1; left > 0; left--) {
      const idle = yield* this.tryOut({ ...this.experimentOf([], []), settleMs: this.timing.longWaitMs });
      effects.exclusions.learnIdle(effects.factsOf(idle));
      if (!this.#routine.learn(idle.outcome.steps)) return;
    }
  }

  /** Null if none of the steps is background work. */
  #settleMsOf(steps: readonly ServiceStep[], pollMs: number): number | null {
    const lastUs = Math.max(0, ...steps.flatMap(({ isBackground, atUs }) => (isBackground ? atUs : [])));
    const backgroundMs = Math.max(this.#leastSettleMs, Math.ceil((2 * lastUs) / 1000) + pollMs + 4 * this.timing.quietMs);
    return lastUs === 0 ? null : Math.min(backgroundMs, Math.max(this.timing.longWaitMs, this.#leastSettleMs));
  }

  /** Runs the twin, and returns how long the operation's background work takes. What the twin lacks was the work of a rare timer. */
  *#learnNoiseAndWait(found: Trial, long: Trial): Work<number> {
    const [steps, { quietMs }] = [this.stepsOf(long.outcome), this.timing];
    const pollMs = this.#routine.pollMs(this.#tellsTimersApart ? this.useOf(long.outcome).writes : undefined);
    const settleMs = this.#settleMsOf(steps, pollMs);
    const twin = yield* this.tryOut({ ...found.experiment, settleMs: settleMs ?? quietMs, isTwin: true });
    this.knowledge.effects.learnNoise(settleMs === null ? found : long, twin);
    if (!this.#tellsTimersApart || !this.hasPeriodicWork) return settleMs ?? quietMs;
    const [{ writes }, again] = [this.useOf(twin.outcome), new Set(twin.outcome.steps.map(({ signature }) => signature))];
    const isOwn = (step: ServiceStep): boolean => this.isPoll(step) || again.has(step.signature) || intersects(step.writes, writes);
    return this.#settleMsOf(steps.filter(isOwn), pollMs) ?? quietMs;
  }

  /** The lists of operations that may prepare another one: each known writer with its own needs, and then all of them. */
  #preparations(): readonly (readonly string[])[] {
    const chains = [...this.profiles.values()].flatMap((profile) =>
      (profile.isReader && !this.isSmall) || this.starts.isRecorded(profile.operation) ? [] : [[...profile.needs, profile.operation]],
    );
    return [
      [],
      ...chains.toReversed().sort((a, b) => a.length - b.length),
      ...chains.map((_, i) => [...new Set(chains.slice(0, i + 1).flat())]),
    ];
  }

  /** Returns a run in which the operation succeeds. With `mustHaveEffect` it also has to change something, or find data if it only reads. */
  *#findNeeds(operation: string, attempts: Map<string, Trial>, mustHaveEffect: boolean): Work<Trial | undefined> {
    const { effects } = this.knowledge;
    const findsData = (trial: Trial): boolean => isReader(effects, trial) && this.stepsOf(trial.outcome).every((step) => !step.isEmpty);
    for (const needs of this.#preparations()) {
      const alone = attempts.get('');
      const last = this.profiles.get(needs.at(-1) ?? '');
      if (
        alone !== undefined &&
        succeeded(alone) &&
        last !== undefined &&
        !this.isSmall &&
        !intersects(last.data.writes, this.useOf(alone.outcome).reads)
      )
        continue;
      const trial =
        attempts.get(needs.join()) ??
        (yield* this.#tryWithFittingIds(this.experimentOf(actionsOf(needs), [this.callOf({ operation, variant: 0 }, 1)])));
      attempts.set(needs.join(), trial);
      const hasEffect = effects.factsOf(trial).length > 0;
      if (succeeded(trial) && (hasEffect || findsData(trial))) return trial;
    }
    if (mustHaveEffect) return undefined;
    // A refusal that writes, such as a failed login, can race too.
    const trials = [...attempts.values()];
    const isWritingRefusal = (trial: Trial): boolean =>
      (trial.outcome.answers[0]?.status ?? 500) < 500 && effects.factsOf(trial).length > 0;
    const successes = trials.filter(succeeded);
    const found = (trial: Trial): number => this.stepsOf(trial.outcome).filter((step) => !step.isEmpty).length;
    return successes.sort((a, b) => found(b) - found(a))[0] ?? trials.find(isWritingRefusal);
  }

  /** Runs the experiment. If it gets a server error only because of the long ids of experiments, all get short ones from now on. */
  *#tryWithFittingIds(experiment: Experiment): Work<Trial> {
    const errorsOf = ({ outcome }: Trial): number => outcome.answers.filter(({ status }) => (status ?? 0) >= 500).length;
    const trial = yield* this.tryOut(experiment);
    if (errorsOf(trial) === 0 || this.#hasShortIds === true || trial.outcome.steps.every(({ writes }) => writes.length === 0)) return trial;
    const short = yield* this.tryOut({ ...experiment, hasShortIds: true });
    if (errorsOf(short) >= errorsOf(trial)) return trial;
    this.#hasShortIds = true;
    return short;
  }

  *#profile(operation: string, found: Trial): Work<Profile> {
    const { effects, outcomes } = this.knowledge;
    this.isCostly ||= this.knowledge.isRealTime === true && this.stepsOf(found.outcome).length > MOST_STEPS_IN_SMALL_PROGRAM;
    yield* examineMemory(this, operation, found);
    const long = yield* this.tryOut({ ...found.experiment, settleMs: this.timing.longWaitMs });
    const hidden = this.starts.isRecorded(operation) && !this.starts.comesLast(operation) ? whyHidden(effects, long) : null;
    if (hidden !== null) outcomes.replayFailures.set(operation, `${operation} could not be compared: ${hidden}`);
    const settleMs = yield* this.#learnNoiseAndWait(found, long);
    const needs = found.experiment.prefix.map((call) => call.operation);
    const hasChoices = found.outcome.answers.some((answer) => answer.hasChoices);
    const isOnlyReading = isReader(effects, long);
    const inMemory = outcomes.statefulOperations.has(operation) ? [MEMORY] : [];
    const data = joinUses([
      this.useOf(found.outcome),
      this.useOf(long.outcome),
      { reads: inMemory, writes: isOnlyReading ? [] : inMemory },
    ]);
    const facts = [found, long].flatMap((trial) => effects.factsOf(trial));
    if (isOnlyReading) for (const { place } of facts) effects.caches.add(place);
    const hasEffect = facts.length > 0 || [found, long].some(({ outcome }) => outcome.changes.length > 0);
    const unknown = { isCached: false, nearLimit: null, choices: [] };
    const profile = { operation, needs, data, settleMs, hasChoices, isReader: isOnlyReading, hasEffect, ...unknown };
    this.profiles.set(operation, profile);
    // A service that cuts ids off gives two rows the same one.
    const twice = [1, 2].map((id) => this.callOf({ operation, variant: 0 }, id));
    if (found.outcome.changes.some(({ before }) => before === null))
      yield* this.#tryWithFittingIds(this.experimentOf(actionsOf(needs), twice));
    const repeated = { ...profile, ...(yield* this.#repeat(profile, found)) };
    return { ...repeated, ...(yield* groupChoices(this, repeated, found)) };
  }

  /** How often an operation is repeated in search of its limit. */
  repetitionsOf({ isReader: isOnlyReading, settleMs }: Profile, found: Trial): number {
    // If each call appends to one row, the work grows with the square of the count.
    const affordable = Math.max(2, Math.floor(Math.sqrt(MOST_REPEATED_BYTES / JSON.stringify(found.outcome.changes).length)));
    const isSlow = this.knowledge.isRealTime === true && settleMs > SLOW_SETTLE_MS;
    return Math.min(affordable, this.isSmall && !isSlow ? REPETITIONS.small : isOnlyReading ? 2 : REPETITIONS.large);
  }

  /** Repeats the operation until it is refused or takes other steps. */
  *#repeat(profile: Profile, found: Trial): Work<Pick<Profile, 'isCached' | 'nearLimit' | 'hasEffect'>> {
    const { operation, needs, hasChoices, isReader: isOnlyReading, data } = profile;
    const count = this.repetitionsOf(profile, found);
    let [isCached, hasEffect] = [false, profile.hasEffect];
    for (const hasOwnVariants of hasChoices && !isOnlyReading ? [false, true] : [false]) {
      const actions = Array.from({ length: count }, (_, i) => ({ operation, variant: hasOwnVariants ? i : 0 }));
      const { outcome } = yield* this.tryOut(this.experimentOf([...actionsOf(needs), ...actions], []));
      const answers = outcome.prefixAnswers.slice(needs.length);
      const savesSteps = (answers[1]?.signatures.length ?? 0) < found.outcome.steps.filter(({ isBackground }) => !isBackground).length;
      const usesRedis = intersects(data.reads, ['redis *']);
      isCached = isOnlyReading && answers[1]?.ok === true && (savesSteps || data.reads.includes(MEMORY));
      if (isCached && !usesRedis) this.#cachedInMemory.set(operation, data.reads);
      if (!hasOwnVariants) hasEffect ||= data.reads.includes(MEMORY) && answersDiffer(answers);
      const limit = limitIn(answers.map(shapeOfCall));
      if (limit < 0) continue;
      return {
        isCached,
        hasEffect,
        nearLimit: { repetitions: actions.slice(0, limit - 1), nextVariants: hasOwnVariants ? [limit - 1, limit] : [0, 0] },
      };
    }
    return { isCached, hasEffect, nearLimit: null };
  }
}
