/** Delays the end of the process by Ctrl-C or SIGTERM until every running test has undone its faults and stopped its servers. */
import { LightconeError } from '../../base/core/index.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

const running = new Set<AbortController>();
/** The signal that would have ended the process. */
let delayed: NodeJS.Signals | null = null;

/** It listens once, so a second signal ends the process at once. If the program handles the signal itself, the tests are only aborted. */
function abortAll(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) === 0) delayed = signal;
  for (const stop of running) stop.abort();
}

export async function withCleanExit<T>(stop: AbortController, work: () => Promise<T>): Promise<T> {
  if (running.size === 0) for (const signal of SIGNALS) process.prependOnceListener(signal, abortAll);
  running.add(stop);
  if (delayed !== null) stop.abort();
  try {
    return await work();
  } catch (error) {
    // The signal ends the process before the caller sees this error, which says what has to be repaired by hand.
    if (delayed !== null && error instanceof LightconeError && error.code === 'LC_ENVIRONMENT')
      process.stderr.write(`${error.code}: ${error.message}\n`);
    throw error;
  } finally {
    running.delete(stop);
    if (running.size === 0) for (const signal of SIGNALS) process.removeListener(signal, abortAll);
    if (running.size === 0 && delayed !== null) process.kill(process.pid, delayed);
    // The caller would take the rejection for a result, and might end the process before the other tests have cleaned up.
    else if (delayed !== null) await new Promise(() => undefined);
  }
}
