/** Budgets and reports the search time for services that start slowly, such as JVMs. */

/** The time reserved to confirm one finding after a restart. The same time is reserved for experiments that are still running. */
const CONFIRMATION_MS = 3000;
/** A restart may take this much longer than the first start. */
const LONGEST_MARGIN_MS = 20_000;

export interface Starts {
  /** How often the search has waited for instances to start. */
  count: number;
  totalMs: number;
}

/**
 * Whether there is only just enough time left to restart and then confirm `count` findings. A single experiment
 * may take minutes, so this also returns true once three quarters of the time limit have passed.
 */
export function mustConfirmNow(timeLeftMs: number, elapsedMs: number, launchMs: number, count: number): boolean {
  return 3 * timeLeftMs < elapsedMs || timeLeftMs < launchMs + Math.min(launchMs, LONGEST_MARGIN_MS) + (count + 1) * CONFIRMATION_MS;
}

/** Returns a note for an incomplete search if starting the services took most of its time. */
export function describeSlowStarts({ count, totalMs }: Starts, elapsedMs: number): readonly string[] {
  if (totalMs < LONGEST_MARGIN_MS || 2 * totalMs < elapsedMs) return [];
  const [startupSeconds, elapsedSeconds] = [totalMs, elapsedMs].map((ms) => Math.round(ms / 1000));
  const starts = count === 1 ? 'One start of the services' : `${count} starts of the services`;
  return [`${starts} took ${startupSeconds} of ${elapsedSeconds} s. Give the search more --time.`];
}
