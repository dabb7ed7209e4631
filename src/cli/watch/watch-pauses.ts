/** Reports a time in which the watch itself stood still. Otherwise its silence would read as "nothing changed". */
import type { WatchConfiguration } from '../../production/watch/index.ts';

const SLACK_MS = 5000;

/** The function that takes the time of each look, of any cluster. */
export function pauseReporter(
  { everyMs, timeoutMs }: Pick<WatchConfiguration, 'everyMs' | 'timeoutMs'>,
  tell: (sentence: string) => void,
): (atMs: number) => void {
  let lastMs: number | null = null;
  return (atMs) => {
    if (lastMs !== null && atMs - lastMs > everyMs + timeoutMs + SLACK_MS)
      tell(`Nothing was seen from ${new Date(lastMs).toISOString()} to ${new Date(atMs).toISOString()}: the watch was held up.`);
    lastMs = Math.max(atMs, lastMs ?? atMs);
  };
}
