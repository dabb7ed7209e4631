/** Waits without returning to the event loop, so that no other statement is handled and no time is skipped meanwhile. */

const POLL_MS = 1;

/** Returns the first result of `poll` that is not undefined. Undefined after the timeout. */
export function waitBlocking<T>(poll: () => T | undefined, timeoutMs: number): T | undefined {
  const neverSet = new Int32Array(new SharedArrayBuffer(4));
  for (const endMs = performance.now() + timeoutMs; ; Atomics.wait(neverSet, 0, 0, POLL_MS)) {
    const result = poll();
    if (result !== undefined || performance.now() > endMs) return result;
  }
}
