/** Tracks calls in progress, so that `close` can wait for them and refuse later ones. */
import { LightconeError } from '../../base/core/index.ts';

export class InFlight {
  readonly #calls = new Set<Promise<unknown>>();
  #isClosed = false;

  refuseIfClosed(): void {
    if (this.#isClosed) throw new LightconeError('LC_CLOSED', 'the event store is closed: open it again');
  }

  async run<T>(work: () => Promise<T>): Promise<T> {
    this.refuseIfClosed();
    const call = work();
    this.#calls.add(call);
    try {
      return await call;
    } finally {
      this.#calls.delete(call);
    }
  }

  /** Waits for the calls in progress, but not longer than `withinMs`. */
  async close(withinMs?: number): Promise<void> {
    this.#isClosed = true;
    let timer: NodeJS.Timeout | undefined;
    await new Promise((resolve) => {
      void Promise.allSettled(this.#calls).then(resolve);
      if (withinMs !== undefined && this.#calls.size > 0) timer = setTimeout(resolve, withinMs);
    });
    clearTimeout(timer);
  }
}
