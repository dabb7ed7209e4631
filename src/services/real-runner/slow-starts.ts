/** What a search does about services that take long to start, as JVMs do. */

/** The time reserved to confirm one finding after a restart, and once more for experiments that are still running. */
const CONFIRMATION_MS = 3000;
/** A restart may take this much longer than the first start. */
const LONGEST_MARGIN_MS = 20_000;

export interface Starts {
  /** How often the search has waited for instances to start. */
  count: number;
  totalMs: number;
}

/**
 * Whether the time that is left only just suffices for a restart, and for confirming `count` findings after it. A single experiment
 * may take minutes, so the findings never wait beyond three quarters of the time.
 */
export function mustConfirmNow(timeLeftMs: number, elapsedMs: number, launchMs: number, count: number): boolean {
  return 3 * timeLeftMs < elapsedMs || timeLeftMs < launchMs + Math.min(launchMs, LONGEST_MARGIN_MS) + (count + 1) * CONFIRMATION_MS;
}

/** For a search that has ended early. Empty unless the starts took most of its time. */
export function describeSlowStarts({ count, totalMs }: Starts, elapsedMs: number): readonly string[] {
  if (totalMs < LONGEST_MARGIN_MS || 2 * totalMs < elapsedMs) return [];
  const [ofStarts, whole] = [totalMs, elapsedMs].map((ms) => Math.round(ms / 1000));
  const starts = count === 1 ? 'One start of the services' : `${count} starts of the services`;
  return [`${starts} took ${ofStarts} of ${whole} s. Give the search more --time.`];
}
