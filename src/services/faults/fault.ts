/** The interfaces that a fault implements, and those that the search provides to a fault. */

import type { DataUse } from '../dependencies/index.ts';
import type {
  Ability,
  Experiment,
  GroupResult,
  OperationCall,
  Outcome,
  ReplayedRequest,
  ReplaySchedule,
  Schedule,
  Stage,
  Timing,
  Turn,
  Webhook,
  Work,
} from '../experiments/index.ts';
import type { ServiceStep } from '../steps/index.ts';

/** The kinds of finding that only faults produce. They are prefixes of finding names, so they must not change. */
export const faultFindingKinds = [
  'instance',
  'stale-cache',
  'replica',
  'start',
  'retry',
  'late',
  'redelivery',
  'event-order',
  'periodic',
] as const;
export type FaultCause =
  | 'expired lock'
  | 'stale replica'
  | 'repeated effect'
  | 'unfinished work'
  | 'repeated delivery'
  | 'expired lease'
  | 'retry after timeout'
  | 'retry after failure'
  | 'retried transaction'
  | 'job on each instance'
  | 'overlapping runs'
  | 'job before commit'
  | 'job never queued'
  | 'stuck job'
  | 'late job'
  | 'stale instance'
  | 'file on one disk'
  | 'state in memory'
  | 'cache not cleared'
  | 'replica behind'
  | 'concurrent start'
  | 'events out of order';

export type FaultPlaceKind = 'stall' | 'failure' | 'periodic' | 'late' | 'instance' | 'restart' | 'eviction' | 'lag' | 'start' | 'order';

/** An experiment with its outcome. */
export interface Trial<S extends Schedule = Schedule> {
  readonly experiment: Experiment & { readonly schedule: S };
  readonly outcome: Outcome;
}

export interface Fault {
  readonly name: string;
  /** The entries of a definition's `faults` that enable this fault. */
  readonly askedBy: readonly string[];
  /** If the runner lacks `ability`, the report lists the operations as not tested, followed by the phrase `words`. */
  readonly needs: { readonly ability: Ability; readonly words: string };
  /** On real processes, the list of places has an entry of this kind for each step at which the fault was tried. */
  readonly placeKind?: FaultPlaceKind;
  /** The fault never drops the answer to a successful step, so the service has no reason to send a notification twice. */
  readonly losesNoAnswer?: true;
  isIn(experiment: Experiment): boolean;
}

/** What the search provides to a fault for one hold of a pair. The outcomes have no routine steps. */
export interface OverlapSearch {
  /** The held call run alone, the other call run alone, and their overlap without the fault. */
  readonly alone: Outcome;
  readonly other: Outcome;
  readonly overlap: Outcome;
  /** In that overlap, the other call was blocked or refused. */
  readonly meetsLock: boolean;
  readonly timing: Timing;
  hasLostLogin(outcome: Outcome): boolean;
  /** Runs the overlap, and starts the other call after the first call has been held for `leadMs`. */
  attempt(leadMs: number): Work<Outcome | null>;
}

/** Lengthens the hold of an overlap, which is still run, judged and described as an overlap. */
export interface OverlapFault extends Fault {
  readonly cause: FaultCause;
  /** Attempts the fault's experiments for the hold at `step`, if the fault applies to that step. */
  casesAt(step: ServiceStep, search: OverlapSearch): Work<void>;
}

/** Disturbs the first call of an experiment, and has a schedule of its own. */
export interface CallFault<S extends Schedule = Schedule> extends Fault {
  /**
   * `interrupts`: the call may fail, and is then retried. `repeats`: a request is redelivered, which requires `atLeastOnce`.
   * `delays`: a job of the call runs after a second call.
   * `waits`: only time passes. `replays`: the whole recording or the startup runs again. For `waits` and `replays`, the cases are
   * generated once per program, not per operation.
   */
  readonly effect: 'interrupts' | 'repeats' | 'delays' | 'waits' | 'replays';
  /** All findings of this fault have the same fix, so they are reported as a single finding. */
  readonly hasOneCause?: true;
  /** If undefined, the fault's findings are named like those of an overlap. */
  readonly findingKind: (typeof faultFindingKinds)[number] | undefined;
  /** Generates and attempts the fault's experiments for one operation. */
  cases(search: FaultSearch): Work<void>;
  run(stage: Stage, calls: readonly OperationCall[], schedule: S): Promise<GroupResult>;
  /** Returns the first objection of the oracle, or null. */
  judge<Objection>(trial: Trial<S>, oracle: Oracle<Objection>): Work<Objection | null>;
  /** The same schedule with more time for the service to recover. */
  withLongerWait?(schedule: S, ms: number): S;
  diagnose(steps: BlameableSteps, trial: Trial<S>): FaultDiagnosis;
  /** The clause that follows "when" in the finding's headline. */
  circumstance(trial: Trial<S>): string;
  /** `reference` is the schedule of the run with which the trial was compared. */
  describe(trial: Trial<S>, reference: Schedule, timing: Timing): FaultWords;
}

export interface FaultDiagnosis extends Readonly<Record<'first' | 'harmful', ServiceStep | undefined>> {
  readonly kind: FaultCause;
  /** A step of the second call. */
  readonly rival?: ServiceStep | undefined;
  /** For a cause that spans two requests: the request that changes data, and the later request that misses the change. */
  readonly calls?: readonly [OperationCall, OperationCall] | undefined;
}

export interface FaultWords {
  /** The labels of the reference run and of the run with the fault. */
  readonly sides: readonly [string, string];
  /** The phrase that follows "Compared with" in the report. */
  readonly reference: string;
  /** What happened, in whole sentences. */
  readonly events: readonly string[];
  /** In the report, `firstResult` replaces the status of the first answer, and `answers` replaces all lines about the calls. */
  readonly firstResult?: string | undefined;
  readonly answers?: string;
}

export type Action = Pick<OperationCall, 'operation' | 'variant'>;

/** What the survey knows of an operation. */
export interface OperationProfile {
  readonly operation: string;
  /** The operations after which it succeeds and has an effect. */
  readonly needs: readonly string[];
  readonly data: DataUse;
  readonly hasChoices: boolean;
  readonly isReader: boolean;
}

/** Runs the experiments of one part of the search, and records what was not tested. */
export interface Attempts {
  /** Some service has more than one instance. */
  readonly hasSeveralInstances: boolean;
  /** No more experiments are needed, because the comparison ends at a finding. */
  isOver(): boolean;
  /** Says why the comparison is no pass. */
  addGap(reason: string): void;
  /** Names something that was not tested. */
  addLimit(limit: string): void;
  /** Runs and judges an experiment. Null if `isOver`, if it would only show a finding again, or if the runner cannot carry it out. */
  attempt(experiment: Experiment): Work<Outcome | null>;
}

/** What the search provides to a fault for the operation in `profile`. */
export interface FaultSearch extends Attempts {
  readonly profile: OperationProfile;
  readonly profiles: ReadonlyMap<string, OperationProfile>;
  readonly timing: Timing;
  readonly abilities: readonly Ability[];
  /** Builds a serial experiment of the actions. Its prefix has the prerequisites of the first action, and then `furtherNeeds`. */
  groupOf(actions: readonly Action[], furtherNeeds?: readonly Action[]): Experiment;
  /** Builds the experiments in which `other` follows the operation, from the likeliest starting state to the least likely. */
  groupsBefore(other: OperationProfile): readonly Experiment[];
  /** Whether no worker has started the job so far. False for a plain message, which may be meant for another service. */
  isWaiting(job: NonNullable<ServiceStep['queues']>): boolean;
  webhookOf(operation: string): Webhook | undefined;
  readonly replays: Replays;
  /** Builds an experiment without calls. Its prefix has each operation that adds or changes data. */
  afterAllOperations(): Experiment;
  /** Runs an experiment without judging it. */
  run(experiment: Experiment): Work<Outcome>;
  /** The steps without routine work, such as polls. `pathOf` also treats a write that only renews a timestamp as a read. */
  stepsOf(outcome: Outcome): readonly ServiceStep[];
  pathOf(outcome: Outcome): readonly ServiceStep[];
  /** Whether a fault may target the step. False for the later iterations of a loop. */
  mayAimAt(step: ServiceStep): boolean;
  /** Whether a restart of the process after this step would lose nothing but the answer. */
  losesOnlyAnswer(alone: Trial, step: ServiceStep): boolean;
  /** Records the background steps of this outcome as the steps of a process start-up. */
  learnStartUp(outcome: Outcome): void;
}

/** Which parts of two replays are compared. */
export interface ReplayScope {
  /** The tables and keys that are not compared, named as in a step's `writes`. */
  readonly ignoredData?: readonly string[];
  /** The calls whose answers are compared. Absent: all. */
  readonly comparedIds?: readonly number[];
  /** The run with the fault gives the correct answer, so the report describes the undisturbed run as wrong. */
  readonly isReferenceWrong?: boolean;
}

export interface ReplayDifference<Objection> {
  /** The calls whose answers differ, in their order. */
  readonly wrongIds: readonly number[];
  /** Stored data or outside calls differ, and not merely because a request has failed. */
  readonly hasWrongData: boolean;
  /** The tables, keys, hosts and requests that differ. */
  readonly places: readonly string[];
  /** `remark` is appended to the finding's headline. */
  objection(remark?: string): Objection;
}

/** What the search provides to the faults that replay the whole recording. They share this object. */
export interface Replays {
  /** Empty without a recording. The request at index `i` is the call with the id `i + 1` in `experiment`. */
  readonly requests: readonly ReplayedRequest[];
  readonly experiment: Experiment;
  readonly isQuick: boolean;
  /** At least two instances serve clients. */
  readonly hasTwoFronts: boolean;
  /** A fault has found that a login lives in the memory of one instance. */
  needsOneInstance: boolean;
  compare(trial: Trial, reference: Trial, scope?: ReplayScope): Work<ReplayDifference<unknown> | null>;
  /** Judges a replay, unless earlier replays have already shown all of its differences. */
  attempt(replay: Trial<ReplaySchedule>['experiment'], scopeOf?: (trial: Trial, reference: Trial) => ReplayScope): Work<void>;
}

/** Compares the run with the fault against other runs, and ignores noise and excused differences. */
export interface Oracle<Objection> {
  run(experiment: Experiment): Work<Trial>;
  /** The same calls without the fault. */
  serialRun(turns: readonly Turn[]): Experiment;
  /**
   * Expects that one of these experiments has the same effects and the same successful calls. An objection shows the difference from
   * `shown`, or else from the nearest experiment.
   */
  expectOneOf(experiments: readonly Experiment[], shown?: Experiment): Work<Objection | null>;
  /** Like `expectOneOf`, but only a repeated effect is a finding. Other differences go to review. */
  expectNoRepetition(experiments: readonly Experiment[]): Work<Objection | null>;
  /** Expects that no effect on `data` happens more often than in `reference`. Other differences do not count. */
  expectNoDuplicates(reference: Trial, data: readonly string[]): Work<Objection | null>;
  /** Call after `expectOneOf`. Expects each generated value in the answer to be stored as in the matching run. */
  expectStoredAnswer(): Objection | null;
  expectAnswerOf(reference: Trial): Work<Objection | null>;
  /** Expects the same effects as in `reference`, except for records that only log a request. */
  expectEffectsOf(reference: Trial): Work<Objection | null>;
  /** Expects that a late job neither undoes what the second call did in `reference`, nor fails. */
  expectLaterChangesKept(reference: Trial): Work<Objection | null>;
  /** Expects the data of `inOrder`. The inserts and calls of the `older` event may be missing, because a handler may skip that event. */
  expectEndStateOf(inOrder: Trial, older: Trial): Work<Objection | null>;
  compareReplays(trial: Trial, reference: Trial, scope?: ReplayScope): Work<ReplayDifference<Objection> | null>;
  /** Whether the runner can skip time, so that long pauses are cheap. */
  readonly skipsTime: boolean;
  /** Whether a difference of this kind goes to review. If so, the fault raises no objection. */
  excuses(id: 'old-answer'): boolean;
  fail(reference: Trial, failure: FaultFailure): Objection;
}

/** A request fails under the fault, and succeeds without it. `name` and `place` become parts of the finding's name. */
export type FaultFailure = { readonly [part in 'name' | 'place' | 'summary' | 'harm']: string };

/** The steps of a call without the fault: all (`path`), those up to the step that the fault hit (`before`), and the rest. */
export interface BlameableSteps extends Readonly<Record<'path' | 'before' | 'after', readonly ServiceStep[]>> {
  /** The write or outside call that was duplicated. */
  readonly repeated: ServiceStep | undefined;
  /** In a replay of the whole recording: the first call whose answer is wrong. */
  readonly wrongId?: number | undefined;
  readonly hasMoreMissingThanExtra: boolean;
  /** A row still has an in-progress value, such as `processing`. */
  readonly hasStuckRow: boolean;
  isWrite(step: ServiceStep): boolean;
  isDamaging(step: ServiceStep): boolean;
}
