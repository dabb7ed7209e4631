/** Tracks calls in progress, so that `close` can wait for them and refuse later ones. */
import { LightconeError } from '../core/index.ts';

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

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#calls);
  }
}
