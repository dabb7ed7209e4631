/** Delays that a signal can end, and protection against promises that never settle. */

/** Resolves after `ms`, or as soon as the signal is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener('abort', done, { once: true });
  });
}

/** Aborts `stalled` if `count` has not grown for `ms`. Resolves with `work`. */
export async function whileItGoesOn(work: Promise<void>, count: () => number, ms: number, stalled: AbortController): Promise<void> {
  let [seen, sinceMs] = [count(), performance.now()];
  const watch = setInterval(
    () => {
      if (count() > seen) [seen, sinceMs] = [count(), performance.now()];
      else if (performance.now() - sinceMs >= ms) stalled.abort();
    },
    Math.min(ms, 100),
  );
  await work.finally(() => clearInterval(watch));
}

/** Lets the event loop handle other events. */
export const breath = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
