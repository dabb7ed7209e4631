/** Starts, replaces and ends the threads that carry out the experiments of a serial comparison. */
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import { countWorthwhileWorkers, type ExperimentRequest } from '../../services/experiments/index.ts';
import type { Comparison } from '../../services/race-search/index.ts';
import {
  type AskThread,
  type ExperimentThreads,
  type ReleaseOptions,
  type RunnerSettings,
  type SearchedProgram,
  sharePreparation,
  type ThreadReply,
} from '../../services/simulated-runner/index.ts';
import { clearPulseSlot } from '../shell/supervision/pulses.ts';
import type { ExperimentThreadData, ThreadMessage, ThreadProgram } from './experiment-thread.ts';
import { threadScript } from './seed-threads.ts';

/** What a new thread needs to load Lightcone and start its databases, and loses until V8 has optimised its code. */
const WARM_UP_MS = 3000;
/** Starts would delay the first finding, so they wait for it, up to this multiple of their own cost. */
const FIRST_FINDING_WAIT = 3;

const sharedWord = (): Int32Array => new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

class Thread {
  /** Resolves with false if the thread has ended before it was ready. */
  readonly started: Promise<boolean>;
  isSpent = false;
  error: unknown = 'an early exit';
  readonly #worker: Worker;
  readonly #port: MessagePort;
  readonly #hasRequest = sharedWord();
  #hasEnded = false;
  #resolve = (_message: ThreadMessage | null): void => undefined;

  constructor(program: ThreadProgram, slot: number, isReady: Int32Array) {
    const { port1, port2 } = new MessageChannel();
    const data: ExperimentThreadData = { ...program, slot, port: port2, hasRequest: this.#hasRequest, isReady };
    // With its own copy of the environment, a thread cannot change the time zone of the others.
    this.#worker = new Worker(threadScript('cached-thread'), {
      workerData: { ...data, scriptUrl: String(threadScript('experiment-thread')) },
      transferList: [port2],
    });
    this.#port = port1.on('message', (message: ThreadMessage) => this.#resolve(message));
    this.#worker.on('error', (error) => {
      this.error = error;
    });
    this.#worker.on('exit', () => {
      this.#hasEnded = true;
      clearPulseSlot(slot);
      this.#resolve(null);
    });
    this.started = this.#nextMessage().then((message) => message !== null);
  }

  #nextMessage(): Promise<ThreadMessage | null> {
    return new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  /** Resolves with null if the thread has ended. */
  async ask(request: ExperimentRequest): Promise<ThreadReply | null> {
    await this.started;
    if (this.#hasEnded) return null;
    this.#port.postMessage(request);
    Atomics.store(this.#hasRequest, 0, 1);
    Atomics.notify(this.#hasRequest, 0);
    const message = await this.#nextMessage();
    this.isSpent ||= message?.isSpent === true;
    return message?.answer ?? null;
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}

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
  readonly #isReady = sharedWord();
  readonly #timeZone = process.env.TZ;
  /** By their pulse slots. */
  readonly #threads = new Map<number, Thread>();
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
    const program = { file, release, preparation: sharePreparation(simulated), settings };
    // The whole process has one time zone.
    process.env.TZ = 'UTC';
    return Array.from({ length: this.#count }, (_, i) => this.#fillSlot(i + 1, program));
  }

  async #fillSlot(slot: number, program: ThreadProgram): Promise<AskThread | null> {
    const startThread = (): Thread => {
      const started = new Thread(program, slot, this.#isReady);
      this.#threads.set(slot, started);
      return started;
    };
    let thread = startThread();
    if (!(await thread.started)) return this.#fail(thread);
    return async (request) => {
      // Other requests may be meant for the processes of the previous experiment.
      if (thread.isSpent && (request.processes === 'fresh' || request.processes === 'own')) {
        await thread.stop();
        if (this.#stopped === null) thread = startThread();
      }
      return (await thread.ask(request)) ?? this.#fail(thread);
    };
  }

  async #fail({ error }: Thread): Promise<null> {
    // Otherwise nobody would know why the search was slow.
    if (this.#stopped === null)
      process.emitWarning(`a thread ended with ${error}, so the comparison went on in one thread`, 'LightconeWarning');
    this.hasFailed = true;
    await this.stop();
    return null;
  }

  stop(): Promise<void> {
    this.#stopped ??= Promise.all([...this.#threads.values()].map((thread) => thread.stop())).then(() => {
      if (this.#timeZone === undefined) delete process.env.TZ;
      else process.env.TZ = this.#timeZone;
    });
    return this.#stopped;
  }
}
