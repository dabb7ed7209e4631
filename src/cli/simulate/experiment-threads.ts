/** Starts, replaces and ends the threads that carry out the experiments of a serial comparison. */
import type { Thread, ThreadPool } from '../../base/node/thread-pool.ts';
import { countWorthwhileWorkers, type ExperimentRequest } from '../../services/experiments/index.ts';
import type { Comparison } from '../../services/race-search/index.ts';
import {
  type AskThread,
  type ExperimentThreads,
  type ReleaseOptions,
  type RunnerSettings,
  type SearchedProgram,
  sharePreparation,
} from '../../services/simulated-runner/index.ts';
import type { ExperimentThreadData, ThreadMessage } from './experiment-thread.ts';
import { createSimulationPool, restoreTimeZone, threadScript, warnOfFailedThread } from './simulation-pool.ts';

/** What a new thread needs to load Lightcone and start its databases, and loses until V8 has optimised its code. */
const WARM_UP_MS = 3000;
/** Starts would delay the first finding, so they wait for it, up to this multiple of their own cost. */
const FIRST_FINDING_WAIT = 3;

export interface ThreadPoolOptions {
  readonly file: string;
  readonly simulated: SearchedProgram;
  readonly release: ReleaseOptions;
  readonly mostThreads: number;
  /** How long the first runs of the program took in this thread. */
  readonly startCostMs: number;
}

/** Create it when the comparison begins. */
export class ExperimentThreadPool implements ExperimentThreads {
  hasFailed = false;
  readonly #options: ThreadPoolOptions;
  readonly #beginMs = performance.now();
  readonly #isReady = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  readonly #timeZone = process.env.TZ;
  #pool: ThreadPool<ExperimentRequest, ThreadMessage> | undefined;
  #count: number;
  #stopped: Promise<void> | null = null;

  constructor(options: ThreadPoolOptions) {
    this.#options = options;
    this.#count = options.mostThreads;
  }

  get isReady(): boolean {
    return Atomics.load(this.#isReady, 0) === 1;
  }

  areWorthStarting(comparison: Pick<Comparison, 'share' | 'result'>): boolean {
    const { mostThreads } = this.#options;
    if (mostThreads === 1) return false;
    const elapsedMs = performance.now() - this.#beginMs;
    const costMs = this.#options.startCostMs + WARM_UP_MS;
    this.#count = Math.min(mostThreads, countWorthwhileWorkers(comparison.share, elapsedMs, costMs));
    // A thread needs about as much memory as the command has needed so far.
    if (this.#count > 1) this.#count = Math.min(this.#count, Math.floor(process.availableMemory() / process.memoryUsage.rss()));
    return this.#count > 1 && (elapsedMs > FIRST_FINDING_WAIT * costMs || comparison.result.findings.length > 0);
  }

  start(settings: RunnerSettings): readonly Promise<AskThread | null>[] {
    const { file, simulated, release } = this.#options;
    const data: ExperimentThreadData = { file, release, preparation: sharePreparation(simulated), settings, isReady: this.#isReady };
    // With its own copy of the environment, a thread cannot change the time zone of the others.
    const pool = createSimulationPool<ExperimentRequest, ThreadMessage>({ script: threadScript('experiment-thread'), data });
    this.#pool = pool;
    // The whole process has one time zone.
    process.env.TZ = 'UTC';
    return Array.from({ length: this.#count }, () => this.#fillSlot(pool));
  }

  async #fillSlot(pool: ThreadPool<ExperimentRequest, ThreadMessage>): Promise<AskThread | null> {
    let thread = pool.start();
    let isSpent = false;
    if ((await this.#receive(thread)) === null) return null;
    return async (request) => {
      // Other requests may be meant for the processes of the previous experiment.
      if (isSpent && (request.processes === 'fresh' || request.processes === 'own')) {
        thread = (await pool.replace(thread)) ?? thread;
        isSpent = false;
        if ((await this.#receive(thread)) === null) return null;
      }
      thread.send(request);
      const message = await this.#receive(thread);
      isSpent ||= message?.isSpent === true;
      return message?.answer ?? null;
    };
  }

  /** If the thread has ended, stops all threads and resolves with null. */
  #receive(thread: Thread<ExperimentRequest, ThreadMessage>): Promise<ThreadMessage | null> {
    return thread.receive().then(
      (message) => message ?? this.#fail('an early exit'),
      (error) => this.#fail(error),
    );
  }

  async #fail(error: unknown): Promise<null> {
    if (this.#stopped === null) warnOfFailedThread(error, 'comparison');
    this.hasFailed = true;
    await this.stop();
    return null;
  }

  stop(): Promise<void> {
    this.#stopped ??= Promise.resolve(this.#pool?.stop()).then(() => restoreTimeZone(this.#timeZone));
    return this.#stopped;
  }
}
