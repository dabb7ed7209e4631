/**
 * The remaining time of a client. One operation may need several exchanges (find the primary, connect, send). Together
 * they must end within the client's time-out, so that the client reports what it knows before its caller gives up.
 */
export type Patience = () => number;

/** The same time for every exchange. */
export const always =
  (ms: number): Patience =>
  () =>
    ms;

export class Deadline {
  readonly #usualMs: number;
  #totalMs: number;
  #endMs = Number.POSITIVE_INFINITY;

  constructor(usualMs: number) {
    this.#usualMs = usualMs;
    this.#totalMs = usualMs;
  }

  begin(totalMs = this.#usualMs): void {
    this.#totalMs = totalMs;
    this.#endMs = performance.now() + totalMs;
  }

  /** At least one millisecond, and at most the whole time. */
  readonly left: Patience = () => Math.max(1, Math.min(this.#totalMs, this.#endMs - performance.now()));
}
