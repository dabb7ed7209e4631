/** The pool of threads that simulate seeds or experiments. */
import type { WorkerOptions } from 'node:worker_threads';
import { ThreadPool, type ThreadScript } from '../../base/node/thread-pool.ts';
import { clearPulseSlot } from '../shell/supervision/pulses.ts';

/** A script of this folder, in the sources or in the package. */
export const threadScript = (name: string): URL => new URL(`./${name}${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url);

/** The slot of a thread is its pulse slot. */
export function createSimulationPool<Request, Message>(
  { script, data }: ThreadScript,
  env?: WorkerOptions['env'],
): ThreadPool<Request, Message> {
  return new ThreadPool({
    script: threadScript('cached-thread'),
    data: { ...data, scriptUrl: String(script) },
    env,
    onExit: clearPulseSlot,
  });
}

/** Without this warning, nobody would know why the search was slow. */
export function warnOfFailedThread(error: unknown, work: 'search' | 'comparison'): void {
  process.emitWarning(`a thread ended with ${error}, so the ${work} went on in one thread`, 'LightconeWarning');
}

export function restoreTimeZone(zone: string | undefined): void {
  if (zone === undefined) delete process.env.TZ;
  else process.env.TZ = zone;
}
