/** Lamport's clock (1978): if a happened before b, then a has the smaller number. The reverse does not hold. */
export class LamportClock {
  #now: number;

  constructor(now = 0) {
    this.#now = now;
  }

  get now(): number {
    return this.#now;
  }

  /** The number of a new event: local, or a message that is sent. */
  tick(): number {
    return ++this.#now;
  }

  /** Returns the number for the arrival of a message with this number. */
  receive(sent: number): number {
    this.#now = Math.max(this.#now, sent) + 1;
    return this.#now;
  }
}
