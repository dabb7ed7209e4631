/** How long a subscription or a projection runs: until the caller aborts it, or the store is closed. */
import { LightconeError } from '../../base/core/index.ts';

export class Lifetime {
  readonly #controller = new AbortController();
  readonly #sources: readonly (AbortSignal | undefined)[];
  readonly #closing: AbortSignal | undefined;
  readonly #abort = (): void => this.#controller.abort();

  constructor(signal: AbortSignal | undefined, closing: AbortSignal | undefined) {
    if (signal && typeof signal.addEventListener !== 'function')
      throw new LightconeError('LC_USAGE', 'signal is not an AbortSignal: pass the field `signal` of an AbortController', {
        path: 'signal',
      });
    this.#sources = [signal, closing];
    this.#closing = closing;
    for (const source of this.#sources) {
      if (source?.aborted === true) this.#abort();
      source?.addEventListener('abort', this.#abort);
    }
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Closing the store is an ordinary end, although it makes the next call fail. */
  rethrowUnlessClosed(error: unknown): void {
    if (this.#closing?.aborted !== true || !(error instanceof LightconeError) || error.code !== 'LC_CLOSED') throw error;
  }

  end(): void {
    for (const source of this.#sources) source?.removeEventListener('abort', this.#abort);
  }
}
