/** A further session, as the search sees it. */
import type { Worker } from 'node:worker_threads';
import { LightconeError } from '../../../base/core/index.ts';
import type { Notice, Order, Report } from './messages.ts';

export class SessionThread {
  /** Rejects if the session cannot be opened. */
  readonly opened: Promise<Report>;
  readonly #thread: Worker;
  readonly #exited: Promise<void>;
  #failure: Error | null = null;
  #waiting: { resolve(report: Report): void; reject(error: Error): void } | null = null;

  /** `thread` has just been started, and calls `serveSession`. */
  constructor(thread: Worker) {
    this.#thread = thread;
    this.opened = this.#nextReport();
    thread.on('message', (notice: Notice) => {
      if ('error' in notice) this.#fail(new LightconeError(notice.error.code, notice.error.message, notice.error.data));
      else this.#waiting?.resolve(notice);
    });
    thread.on('error', (error: Error) => this.#fail(error));
    this.#exited = new Promise((resolve) => thread.on('exit', resolve)).then(() =>
      this.#fail(new LightconeError('LC_ENVIRONMENT', 'the thread of a worker has ended early: run with --parallel 1')),
    );
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#waiting?.reject(this.#failure);
  }

  #nextReport(): Promise<Report> {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      if (this.#failure !== null) reject(this.#failure);
    });
  }

  ask(order: Order): Promise<Report> {
    this.#thread.postMessage(order);
    return this.#nextReport();
  }

  /** Resolves when its processes and folders are gone. */
  close(): Promise<void> {
    this.#thread.postMessage({ do: 'close' } satisfies Order);
    return this.#exited;
  }
}
