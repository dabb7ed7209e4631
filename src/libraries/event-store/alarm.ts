/** Waits for events between two looks. What comes while somebody looks is not missed: the next wait ends at once. */
import type { Engine } from './engine.ts';

export class Alarm {
  readonly #signal: AbortSignal | undefined;
  readonly #remove: () => void;
  readonly #ring = (): void => {
    this.#rung = true;
    this.#wake?.();
  };
  #rung = false;
  #wake: (() => void) | undefined;

  constructor(engine: Engine, signal?: AbortSignal) {
    this.#signal = signal;
    this.#remove = engine.onEvents(this.#ring);
    signal?.addEventListener('abort', this.#ring);
  }

  /** True after events, or after `withinMs`; false once the signal is aborted. */
  async next(withinMs?: number): Promise<boolean> {
    if (!this.#rung && this.#signal?.aborted !== true) {
      const timer = withinMs === undefined ? undefined : setTimeout(this.#ring, withinMs);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      clearTimeout(timer);
    }
    this.#rung = false;
    return this.#signal?.aborted !== true;
  }

  close(): void {
    this.#remove();
    this.#signal?.removeEventListener('abort', this.#ring);
  }
}
