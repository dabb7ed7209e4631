/** For work that is expected to fail at times, such as reading a file that another process may remove. */

/** Returns undefined if `work` throws. */
export function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
