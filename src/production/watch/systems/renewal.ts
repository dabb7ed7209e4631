/** When a kept connection is replaced. An old connection does not show that its server has stopped accepting new ones. */

export class Renewal {
  readonly #everyMs: number;
  #dueMs: number;

  /** A connection lasts one to one and a half times `everyMs`, so that not all servers get a new one in the same poll. */
  constructor(everyMs: number) {
    this.#everyMs = everyMs;
    this.#dueMs = this.#next();
  }

  /** Whether it is time. If so, the next interval begins. */
  takeTurn(): boolean {
    if (performance.now() < this.#dueMs) return false;
    this.#dueMs = this.#next();
    return true;
  }

  #next(): number {
    return performance.now() + this.#everyMs * (1 + Math.random() / 2);
  }
}
