/**
 * The wall clocks of the nodes of one run. They share a date, and each may be off by its own amount. Timers and monotonic clocks
 * know nothing of them.
 */

/** 1 January 2030: what a program does must not depend on today's date. */
export const EPOCH_MS = Date.UTC(2030, 0, 1);

export interface WallClock {
  /** What it shows beyond `EPOCH_MS` and the time of the run. */
  readonly offsetMs: number;
}

export const USUAL_CLOCK: WallClock = { offsetMs: 0 };

interface Skew {
  readonly node: string;
  readonly byMs: number;
}

export class WallClocks {
  /** How far the date of the run lies after the usual one. */
  shiftMs = 0;
  /** The time of the run from which all that a wrong clock has dated or scheduled for "now" lies in the past for every node. */
  settledMs = 0;
  /** The latest one of a node counts, so skews do not add up. */
  #skews: readonly Skew[] = [];
  #mostAheadMs = 0;
  #mostBehindMs = 0;

  /** The clock outlives the processes of its node. */
  of(node: string): WallClock {
    const offsetOf = (): number => this.shiftMs + (this.#skews.findLast((skew) => skew.node === node)?.byMs ?? 0);
    return {
      get offsetMs() {
        return offsetOf();
      },
    };
  }

  /** What a correct clock shows at that time of the run. */
  dateAt(runMs: number): number {
    return EPOCH_MS + this.shiftMs + runMs;
  }

  /** Sets all clocks, so that a correct one shows `dateMs` at that time of the run. */
  setDate(dateMs: number, runMs: number): void {
    this.shiftMs = dateMs - EPOCH_MS - Math.floor(runMs);
  }

  /** Sets the clock of a node ahead, or back if `byMs` is negative. Returns the function that corrects it at a time of the run. */
  skew(node: string, byMs: number): (runMs: number) => void {
    const skew = { node, byMs };
    this.#skews = [...this.#skews, skew];
    this.#mostAheadMs = Math.max(this.#mostAheadMs, byMs);
    this.#mostBehindMs = Math.max(this.#mostBehindMs, -byMs);
    return (runMs) => {
      this.settledMs = Math.ceil(runMs) + this.#mostAheadMs + this.#mostBehindMs;
      this.#skews = this.#skews.filter((other) => other !== skew);
    };
  }
}
