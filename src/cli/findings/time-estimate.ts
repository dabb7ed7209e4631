/** Estimates the time that a part of a search still takes, from its pace so far. */

/** An estimate from less time or work than this would be noise. */
const LEAST_MS = 3000;
const LEAST_SHARE = 0.01;

function roughly(ms: number): string {
  const seconds = ms / 1000;
  if (seconds <= 55) return `${Math.max(5, 5 * Math.round(seconds / 5))} s`;
  return seconds < 5400 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

export class TimeEstimate {
  readonly #limitMs: number;
  /** The pace counts from the first report of a part, which leaves out the start of the services. */
  #start: { readonly elapsedMs: number; readonly share: number } | null = null;
  #latestShare = 0;

  /** `limitMs` is the time after which the search is stopped. */
  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /**
   * Puts the estimate before the line, where a narrow terminal does not cut it off. `share` is the part of the work that is
   * done, from 0 to 1. If it falls to less than half, the next part has begun.
   */
  addTo(line: string, share: number | undefined, elapsedMs: number): string {
    if (share === undefined) return line;
    if (this.#start === null || share < this.#latestShare / 2) this.#start = { elapsedMs, share };
    this.#latestShare = share;
    const spentMs = elapsedMs - this.#start.elapsedMs;
    const done = share - this.#start.share;
    if (spentMs < LEAST_MS || done < LEAST_SHARE || share >= 1) return line;
    const leftMs = (spentMs / done) * (1 - share);
    const [needed, allowed] = [roughly(leftMs), roughly(Math.min(leftMs, this.#limitMs - elapsedMs))];
    return `about ${needed} left${allowed === needed ? '' : ` (time limit in ${allowed})`}: ${line}`;
  }
}
