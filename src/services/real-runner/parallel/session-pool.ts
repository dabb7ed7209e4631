/** The sessions of one search as workers. Each has its own fences, servers and files. */
import { LightconeError } from '../../../base/core/index.ts';
import { type Thread, ThreadPool } from '../../../base/node/thread-pool.ts';
import type { ExperimentReply, ExperimentWorker } from '../../experiments/index.ts';
import type { SessionLimits } from '../limits.ts';
import type { ParallelOptions } from '../results.ts';
import type { RealRunner } from '../run/runner.ts';
import type { Order, Report, SessionData } from './messages.ts';

async function nextReport(thread: Thread<Order, Report>): Promise<Report> {
  const report = await thread.receive().catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ERR_WORKER_OUT_OF_MEMORY') throw error;
    throw new LightconeError('LC_ENVIRONMENT', 'a worker ran out of heap: raise the limit with NODE_OPTIONS=--max-old-space-size=16000');
  });
  if (report === null) throw new LightconeError('LC_ENVIRONMENT', 'the thread of a worker has ended early: run with --parallel 1');
  return report;
}

export class SessionPool {
  readonly #first: RealRunner;
  readonly #options: ParallelOptions;
  readonly #pool: ThreadPool<Order, Report>;
  readonly #joined: Thread<Order, Report>[] = [];
  /** The experiments that are running. */
  readonly #open = new Set<Promise<unknown>>();
  #admitsSessions = true;

  constructor(first: RealRunner, options: ParallelOptions, data: SessionData = { sharedSetup: null, skipsTime: false }) {
    this.#first = first;
    this.#options = options;
    this.#pool = new ThreadPool({ ...options.thread, data: { ...options.thread.data, ...data }, stopRequest: { do: 'close' } });
  }

  /** `count` includes the first session. */
  start(count: number): readonly Promise<ExperimentWorker | null>[] {
    const first = this.#workerOf((request) => this.#first.reply(request));
    return [Promise.resolve(first), ...Array.from({ length: count - 1 }, () => this.#startSession())];
  }

  async #startSession(): Promise<ExperimentWorker | null> {
    const thread = this.#pool.start();
    try {
      await nextReport(thread);
    } catch (error) {
      const [why] = String(error instanceof Error ? error.message : error).split('\n', 1);
      if (this.#admitsSessions) this.#options.onFewerWorkers(`a further worker could not start (${why})`);
      return null;
    }
    if (!this.#admitsSessions) return null;
    this.#joined.push(thread);
    return this.#workerOf(async (request) => {
      const { states } = this.#first;
      states?.observe?.(request.experiment);
      thread.send({ do: 'experiment', request, learnt: this.#first.learnt, settleMs: states?.settleMs });
      const { reply, learnt } = await nextReport(thread);
      this.#first.adopt(learnt);
      return reply as ExperimentReply;
    });
  }

  #workerOf(carryOut: ExperimentWorker['carryOut']): ExperimentWorker {
    return { carryOut: (request) => this.#track(carryOut(request)) };
  }

  #track(experiment: Promise<ExperimentReply>): Promise<ExperimentReply> {
    this.#open.add(experiment);
    return experiment.finally(() => this.#open.delete(experiment));
  }

  /** After the last experiment: what the further sessions could not show. */
  async collectLimits(): Promise<readonly SessionLimits[]> {
    this.#admitsSessions = false;
    const starting = this.#pool.threads.filter((thread) => !this.#joined.includes(thread));
    await Promise.all([...this.#open, ...starting.map((thread) => thread.stop())]);
    for (const thread of this.#joined) thread.send({ do: 'linger' });
    const reports = await Promise.all(this.#joined.map(nextReport));
    return reports.flatMap(({ limits }) => limits ?? []);
  }

  /** Closes all sessions but the first. Resolves when their processes and folders are gone. */
  async close(): Promise<void> {
    this.#admitsSessions = false;
    await this.#pool.stop();
    await Promise.allSettled(this.#open);
  }
}
