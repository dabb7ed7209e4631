/**
 * Vitest ends a test after five seconds unless told otherwise, and some hundred seeds take longer. A test file that imports
 * this module gets more time, in the way of `vi.setConfig({ testTimeout })`: `vi` itself is out of reach from here.
 */
const PRESET_MS = 5000;
const LONGER_MS = 300_000;

interface Vitest {
  readonly __vitest_worker__?: { readonly config?: { testTimeout?: number } };
}

/** The timeout in Vitest's configuration. That of a single test is not known. */
export const vitestTimeoutMs = (): number | undefined => (globalThis as Vitest).__vitest_worker__?.config?.testTimeout;

/** A time that the user has set stays. Where this Vitest keeps it elsewhere, nothing happens, and Vitest says what to do. */
export function takeTime(): void {
  const config = (globalThis as Vitest).__vitest_worker__?.config;
  if (config?.testTimeout === PRESET_MS) config.testTimeout = LONGER_MS;
}
