/** When a thread has to stop simulating a program. A new thread is slow at first, because V8 has not yet optimised its code. */
import { getHeapStatistics } from 'node:v8';

/** A service can keep its processes in memory, for example through an addon. A new thread starts without them. */
const MOST_GROWTH_BYTES = 400 * 2 ** 20;
/** For the memory that an addon keeps outside the heap. */
const MOST_RUNS = 500;

let firstBytes: number | undefined;

/** Call it once for each run. `runs` is their number in this thread. */
export function isSpent(runs: number): boolean {
  const { used_heap_size, external_memory } = getHeapStatistics();
  firstBytes ??= used_heap_size + external_memory;
  return runs >= MOST_RUNS || used_heap_size + external_memory - firstBytes > MOST_GROWTH_BYTES;
}
