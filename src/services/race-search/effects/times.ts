/** Compares the times of two runs. "Now" differs harmlessly, but "in 30 days" is not "in 60 days". */

export interface TimesOfRun {
  readonly startMs: number;
  readonly durationMs: number;
  readonly times: readonly number[];
}

const NOW = '<now>';
/** Times may be rounded to seconds. */
const ROUNDING_MS = 1000;

/** Returns the function that labels a time of either run. Times get the same label if they are equally far from the starts of their runs. */
export function labelTimes(runs: readonly [TimesOfRun, TimesOfRun], setupDateMs: number): (ms: number, startMs: number) => string {
  const toleranceMs = Math.max(...runs.map(({ durationMs }) => durationMs)) + ROUNDING_MS;
  const offsetOf = (ms: number, startMs: number): number => (ms >= setupDateMs && ms <= startMs ? 0 : ms - startMs);
  const offsets = [...new Set([0, ...runs.flatMap(({ times, startMs }) => times.map((ms) => offsetOf(ms, startMs)))])].sort(
    (a, b) => a - b,
  );
  const clusters = new Map<number, number>();
  for (const [i, offset] of offsets.entries()) {
    const previous = offsets[i - 1] ?? Number.NEGATIVE_INFINITY;
    clusters.set(offset, offset - previous <= toleranceMs ? (clusters.get(previous) as number) : offset);
  }
  const [first, second] = runs;
  const others = new Set(first.startMs === second.startMs ? [] : second.times);
  const fixed = new Set(first.times.filter((ms) => others.has(ms)));
  return (ms, startMs) => {
    const cluster = clusters.get(offsetOf(ms, startMs));
    if (cluster === clusters.get(0)) return NOW;
    return fixed.has(ms) ? `<at ${ms}>` : `<in ${cluster} ms>`;
  };
}
