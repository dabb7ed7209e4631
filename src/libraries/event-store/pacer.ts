/** Lets timers and I/O run during a long loop. SQLite answers synchronously, so awaiting it never reaches the event loop. */
import { setImmediate as nextTurn } from 'node:timers/promises';

const SLICE_MS = 5;

export class Pacer {
  #since = performance.now();

  async yieldIfDue(): Promise<void> {
    if (performance.now() - this.#since < SLICE_MS) return;
    await nextTurn();
    this.#since = performance.now();
  }
}
