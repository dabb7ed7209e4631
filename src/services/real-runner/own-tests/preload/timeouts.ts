/**
 * Keeps a paused test from timing out. A timeout that was set before a pause begins again after it. Intervals, short timers and the
 * timers that are set during the pause run as usual, because the application may need them. `Date` has to agree with the database.
 */
import type { PauseTimes } from '../messages.ts';

/** The result notes the start of a pause. Its own result takes the pause out of `performance.now`, by which Vitest times a test. */
export function holdTimeouts(load: NodeJS.Require, pauseFile: string): () => () => void {
  const shortestHeldMs = 100;
  const { readFileSync } = load('fs') as typeof import('node:fs');
  const timers = load('timers') as { setTimeout: typeof setTimeout };
  const { bigint: nowNs } = process.hrtime;
  const nowMs = (): number => Number(nowNs()) / 1e6;
  const isHeld = (setMs: number, delayMs: number): boolean => {
    try {
      const { startMs, endMs } = JSON.parse(readFileSync(pauseFile, 'utf8')) as PauseTimes;
      return setMs < startMs && (endMs === null || nowMs() < endMs + delayMs);
    } catch {
      // There has been no pause yet.
      return false;
    }
  };
  const original = timers.setTimeout;
  const setHeldTimeout = (callback: (...args: unknown[]) => void, delayMs: number, ...args: unknown[]): NodeJS.Timeout => {
    if (typeof callback !== 'function' || !(delayMs >= shortestHeldMs)) return original(callback, delayMs, ...args);
    const setMs = nowMs();
    const timer: NodeJS.Timeout = original(() => (isHeld(setMs, Number(delayMs)) ? timer.refresh() : callback.apply(timer, args)), delayMs);
    return timer;
  };
  // The proxy keeps the properties of the function, such as the one for `util.promisify`.
  timers.setTimeout = new Proxy(original, { apply: (_target, _this, args) => Reflect.apply(setHeldTimeout, undefined, args) });
  globalThis.setTimeout = timers.setTimeout;

  let pausedMs = 0;
  const now = performance.now.bind(performance);
  performance.now = () => now() - pausedMs;
  return () => {
    const startMs = now();
    return () => {
      pausedMs += now() - startMs;
    };
  };
}
