/**
 * The interface between the comparison, which decides on experiments, and a runner, which carries them out.
 *
 * 1. The work yields an `ExperimentRequest`.
 * 2. The runner puts the databases back, and carries the experiment out on the processes that the request asks for.
 * 3. The runner resumes the work with an `ExperimentReply`. That repeats until the work returns.
 */
import type { Crash, Experiment, Outcome } from './experiment.ts';

export interface ExperimentRequest {
  readonly experiment: Experiment;
  /**
   * `any` processes may have served earlier experiments, and `rested` ones have been idle since then. `fresh` processes have served
   * none, and `own` processes serve no later one either. In real time, `traced` is `any` with the source lines that `own` gives.
   */
  readonly processes: 'any' | 'rested' | 'fresh' | 'own' | 'traced';
}

/** A service has kept an experiment from ending. */
export interface Breakdown extends Crash {
  readonly kind: 'crash' | 'stays-down';
  /** One sentence for the user. */
  readonly summary: string;
}

export type ExperimentReply = {
  readonly isFresh: boolean;
  /** Names what else the runner has kept of the run, such as a replay. */
  readonly runId?: number;
  /** In real time: the starting states to which the worker can return, by `keyOfStart`. Equal numbers mean the same ids and times. */
  readonly keptBuilds?: ReadonlyMap<string, number>;
} & ({ readonly outcome: Outcome } | { readonly outcome: null; readonly breakdown: Breakdown });

/** A generator, because the simulator needs the next experiment in the middle of a synchronous run. */
export type Work<T> = Generator<ExperimentRequest, T, ExperimentReply>;

/**
 * Every runner orders requests and holds steps. With `skip-time`, minutes of waiting cost nothing, and processes can be `rested`.
 * With `slow-rows`, the statements of a database can overlap, and can be made to pause after each row that they write.
 */
export type Ability =
  | 'kill'
  | 'reset'
  | 'fail'
  | 'stall'
  | 'timeout'
  | 'periodic'
  | 'jobs'
  | 'lag'
  | 'together'
  | 'slow-rows'
  | 'redelivery'
  | 'replay'
  | 'start'
  | 'skip-time';
export const REAL_TIME_ABILITIES: readonly Ability[] = ['kill', 'reset', 'fail', 'jobs', 'together', 'slow-rows', 'redelivery'];
/** The abilities that real processes have only for some programs: `replay` needs a recording, `start` a startup that writes data. */
export const PROGRAM_ABILITIES: readonly Ability[] = ['replay', 'start'];
/** The additional abilities of real processes when time can be skipped. */
export const SKIPPED_TIME_ABILITIES: readonly Ability[] = ['stall', 'timeout', 'periodic'];

export interface Timing {
  /** The date at which `setup` began, or earlier. Stored times from then on stand for "now". */
  readonly setupDateMs: number;
  /** A request and its answer take about this long without any work. */
  readonly roundTripMs: number;
  /** The time after its answer that an operation without background work gets. */
  readonly quietMs: number;
  /** What a call gets in addition to its usual time before it counts as blocked. */
  readonly slackMs: number;
  /** The least time before a client tries again. */
  readonly retryMs: number;
  /** The longest hold that counts as no fault. */
  readonly longestHoldMs: number;
  /** How long the interruptions `stall` and `lag` last. */
  readonly stallMs: number;
  readonly lagMs: number;
  /** On real processes: a stall lasts until the lease has expired, but no longer than this. */
  readonly longestStallMs?: number;
  /** How long background work is waited for. */
  readonly longWaitMs: number;
  /** How long a service gets to mend the damage of an interruption. */
  readonly recoveryMs: number;
}

export interface Runner {
  readonly abilities: readonly Ability[];
  /** Its runs do not repeat exactly, and experiments and starts are costly. */
  readonly isRealTime?: boolean;
  /** It has found that an instance serves one request at a time, so only calls on different instances can overlap. */
  readonly servesInTurn?: boolean;
  /** Whether the starting state has to be built again after each experiment with this recorded operation, which is slow. */
  usesUpStart?(operation: string): boolean;
  readonly timing: Timing;
  /** Of the instances of all services. Stored rows may hold these names. */
  readonly instanceNames: readonly string[];
  /** The number of instances, or workers of a cluster, that clients can ask. */
  readonly frontCount: number;
  /** Some service has more than one instance or worker. */
  readonly hasSeveralInstances: boolean;
  /** `goesOn` is called after each experiment, and false ends the work early. */
  run(work: Work<void>, goesOn: () => boolean): Promise<void>;
}

/** Has its own processes and databases, so that it can carry out an experiment while other workers carry out theirs. */
export interface ExperimentWorker {
  /** Is not called again before it has settled. */
  carryOut(request: ExperimentRequest): Promise<ExperimentReply>;
}
