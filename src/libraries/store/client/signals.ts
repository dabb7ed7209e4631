/** Helpers for abort signals. They remove their listeners, which `AbortSignal.any` does not on a long-lived signal. */

import { setMaxListeners } from 'node:events';
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';

/** A controller that also aborts with any of its parents, until it is aborted itself. */
export function childController(...parents: readonly (AbortSignal | undefined)[]): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  const removers = parents.map((parent) => onAbort(parent, () => controller.abort(parent?.reason)));
  onAbort(controller.signal, () => {
    for (const remove of removers) remove();
  });
  return controller;
}

/** Calls `listener` at once if the signal is aborted already. Returns a function that removes it. */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  else signal?.addEventListener('abort', listener, { once: true });
  return () => signal?.removeEventListener('abort', listener);
}

/** Resolves after `ms`, or as soon as the signal aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      remove();
      resolve();
    };
    const timer = setTimeout(finish, Math.max(0, ms));
    const remove = onAbort(signal, finish);
  });
}

/** Waits for `promise`, but not longer than `ms`. */
export async function atMost(ms: number, promise: Promise<unknown>): Promise<void> {
  const waiting = new AbortController();
  await Promise.race([promise, pause(ms, waiting.signal)]).finally(() => waiting.abort());
}

/** Exponential, with jitter so that clients do not return in step. */
export const backoffMs = (round: number): number => Math.min(500, 25 * 2 ** round) * (0.5 + Math.random() / 2);

/** Makes `aborted` and `throwIfAborted` call `check` first. After a blocked event loop they are then right before any timer has run. */
export function checkOnRead(signal: AbortSignal, check: () => void): void {
  const aborted = (): boolean => {
    if (!Reflect.get(AbortSignal.prototype, 'aborted', signal)) check();
    return Reflect.get(AbortSignal.prototype, 'aborted', signal);
  };
  const throwIfAborted = (): void => {
    if (aborted()) throw signal.reason;
  };
  Object.defineProperties(signal, { aborted: { get: aborted }, throwIfAborted: { value: throwIfAborted } });
}
