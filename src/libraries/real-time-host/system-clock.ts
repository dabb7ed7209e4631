/**
 * The clock and the timers of the system, for one host. The clock of a computer can be set while a node runs. That shows
 * as a jump against a clock that nobody can set (`performance.now`).
 */
import type { HostClock } from '../../base/core/index.ts';

/** Smaller jumps are not told from the time between two calls. They add up, and are found then. */
const TOLERANCE_MS = 20;
/** `setTimeout` fires at once if it is asked for more. */
const LONGEST_MS = 2 ** 31 - 1;

type Timers = Pick<typeof import('node:timers'), 'setTimeout' | 'clearTimeout'> & { readonly performance: { now(): number } };

export class SystemClock implements HostClock {
  readonly #nowMs: () => number;
  readonly #timers: Timers;
  readonly #timeouts: NodeJS.Timeout[] = [];
  /** By how much the clock is ahead of the one that nobody can set. */
  #aheadMs: number;

  /** `nowMs`: milliseconds since 1970. */
  constructor(nowMs: () => number = Date.now, timers: Timers = globalThis) {
    this.#timers = timers;
    this.#nowMs = nowMs;
    this.#aheadMs = nowMs() - timers.performance.now();
  }

  now(): number {
    return Math.floor(this.#nowMs() * 1000);
  }

  alarm(timer: number, atUs: number, ring: (timer: number) => void): void {
    this.#timers.clearTimeout(this.#timeouts[timer]);
    if (atUs === Number.POSITIVE_INFINITY) return;
    const waitMs = Math.ceil((atUs - this.now()) / 1000);
    this.#timeouts[timer] = this.#timers.setTimeout(ring, Math.min(LONGEST_MS, Math.max(0, waitMs)), timer);
  }

  wasSet(): boolean {
    const beforeMs = this.#timers.performance.now();
    const nowMs = this.#nowMs();
    const afterMs = this.#timers.performance.now();
    // The process may have been stopped between the calls.
    if (nowMs - beforeMs > this.#aheadMs - TOLERANCE_MS && nowMs - afterMs < this.#aheadMs + TOLERANCE_MS) return false;
    this.#aheadMs = nowMs - afterMs;
    return true;
  }
}
