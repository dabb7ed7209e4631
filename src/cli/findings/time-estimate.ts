/**
 * Estimates the time that a known number of similar pieces of work still take, from the pace of the finished pieces.
 * In two searches on busy cores, all 85 estimates were between 0.7 and 1.2 times the real time.
 */

/** With fewer pieces or less time, behind or ahead, a single slow piece would spoil the estimate. */
const LEAST = { pieces: 20, ms: 10_000 };
/** The factor by which the two halves of the finished pieces may differ in time. */
const STEADY = 1.3;

function roughly(ms: number): string {
  const seconds = ms / 1000;
  if (seconds <= 115) return `${5 * Math.round(seconds / 5)} s`;
  return seconds < 10_800 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

/** `endsMs` has the time at which each finished piece ended. Returns null unless the pace is steady. */
export function estimateTimeLeft(endsMs: readonly number[], total: number): string | null {
  const [half, left] = [(endsMs.length - 1) >> 1, total - endsMs.length];
  const [lastMs = 0, middleMs = 0, firstMs = 0] = [0, half, 2 * half].map((back) => endsMs.at(-1 - back));
  const halvesMs = [middleMs - firstMs, lastMs - middleMs];
  const leftMs = ((lastMs - middleMs) / half) * left;
  if (Math.min(2 * half, left) < LEAST.pieces || Math.min(lastMs - firstMs, leftMs) < LEAST.ms) return null;
  return Math.max(...halvesMs) > STEADY * Math.min(...halvesMs) ? null : roughly(leftMs);
}
