/** Preloaded into the simulator's command: when that exits, this writes its CPU seconds to the file that BENCH_CPU_FILE names. */
import { writeFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const file = process.env.BENCH_CPU_FILE;
// Threads and processes that the command starts inherit the preload.
delete process.env.BENCH_CPU_FILE;
if (isMainThread && file !== undefined) {
  const { familyCpuSeconds } = await import('./cpu-time.ts');
  process.on('exit', () => writeFileSync(file, String(familyCpuSeconds())));
}
