/** Keeps long work from blocking the event loop, and background timers from keeping a process alive. */

const ITEMS_PER_TURN = 1000;

/** Handles the items in order, and lets timers and I/O run in between. */
export async function forEachYielding<T>(items: readonly T[], handle: (item: T) => void): Promise<void> {
  for (const [i, item] of items.entries()) {
    if (i > 0 && i % ITEMS_PER_TURN === 0) await new Promise((resolve) => setTimeout(resolve));
    handle(item);
  }
}

/** In browsers a timer is a number, and there is no process to keep alive. */
export function unref<T>(timer: T): T {
  (timer as { unref?: () => void }).unref?.();
  return timer;
}
