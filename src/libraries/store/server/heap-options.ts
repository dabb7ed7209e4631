/** The options of Node.js that keep the garbage collector's pauses short in a member with many keys. */
import { availableParallelism } from 'node:os';

const DEFAULT_V8_THREADS = 4;

export function heapOptions(heapMb: number): string[] {
  const major = Number.parseInt(process.versions.node, 10);
  // Node.js does not start with an unknown option of V8.
  const canCountBuffers = major >= 24 && major <= 26;
  return [
    `--max-old-space-size=${heapMb}`,
    // With the default of Node.js 24, a snapshot's buffers start dozens of full collections (nodejs/node#61967).
    '--max-semi-space-size=8',
    // The collector's threads leave a core to the event loop.
    `--v8-pool-size=${Math.max(1, Math.min(DEFAULT_V8_THREADS, availableParallelism() - 1))}`,
    // Otherwise every 64 MB of log entries force a hurried full collection. The percentage bounds the garbage instead.
    ...(canCountBuffers ? ['--external-memory-accounted-in-global-limit', '--heap-growing-percent=50'] : []),
  ];
}
