/** V8 may let its heap grow to several times the live data, and each run leaves all of its processes as garbage. This bounds the growth. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { lazily } from '../../../base/node/lazy-packages.ts';

const MOST_GROWTH_BYTES = 128 * 2 ** 20;

let lowestBytes = Number.POSITIVE_INFINITY;

export const garbageCollector = lazily(() => {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as () => void;
});

const usedBytes = (): number => getHeapStatistics().used_heap_size;

/** Between runs. */
export function collectIfGrown(): void {
  const used = usedBytes();
  lowestBytes = Math.min(lowestBytes, used);
  if (used - lowestBytes < MOST_GROWTH_BYTES) return;
  garbageCollector()();
  lowestBytes = usedBytes();
}
