/** The sessions of one search as workers. Each has its own fences, servers and files. */
import type { ExperimentReply, ExperimentWorker } from '../../experiments/index.ts';
import type { SessionLimits } from '../limits.ts';
import type { ParallelOptions } from '../results.ts';
import type { RealRunner } from '../run/runner.ts';
import { SessionThread } from './session-thread.ts';

export class SessionPool {
  readonly #first: RealRunner;
  readonly #options: ParallelOptions;
  readonly #starting = new Set<SessionThread>();
  readonly #joined: SessionThread[] = [];
  /** The experiments that are running. */
  readonly #open = new Set<Promise<unknown>>();
  #admitsSessions = true;

  constructor(first: RealRunner, options: ParallelOptions) {
    this.#first = first;
    this.#options = options;
  }

  /** `count` includes the first session. */
  start(count: number): readonly Promise<ExperimentWorker | null>[] {
    const first = this.#workerOf((request) => this.#first.reply(request));
    return [Promise.resolve(first), ...Array.from({ length: count - 1 }, () => this.#startSession())];
  }

  async #startSession(): Promise<ExperimentWorker | null> {
    const thread = new SessionThread(this.#options.startThread());
    this.#starting.add(thread);
    try {
      await thread.opened;
    } catch (error) {
      const [why] = String(error instanceof Error ? error.message : error).split('\n', 1);
      if (this.#admitsSessions) this.#options.onFewerWorkers(`a further worker could not start (${why})`);
      return null;
    }
    if (!this.#admitsSessions) return null;
    this.#starting.delete(thread);
    this.#joined.push(thread);
    return this.#workerOf(async (request) => {
      const { states } = this.#first;
      states?.observe?.(request.experiment);
      const { reply, learnt } = await thread.ask({ do: 'experiment', request, learnt: this.#first.learnt, settleMs: states?.settleMs });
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

  async #cancelStarts(): Promise<void> {
    this.#admitsSessions = false;
    await Promise.all([...this.#starting].map((thread) => thread.close()));
  }

  /** After the last experiment: what the further sessions could not show. */
  async collectLimits(): Promise<readonly SessionLimits[]> {
    await Promise.all([...this.#open, this.#cancelStarts()]);
    const reports = await Promise.all(this.#joined.map((thread) => thread.ask({ do: 'linger' })));
    return reports.flatMap(({ limits }) => limits ?? []);
  }

  /** Closes all sessions but the first. */
  async close(): Promise<void> {
    await Promise.all([this.#cancelStarts(), ...this.#joined.map((thread) => thread.close())]);
    await Promise.allSettled(this.#open);
  }
}
