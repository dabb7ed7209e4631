/** Stands in for the addon of the package `microtime`, which reads the real clock. */
import type { Life } from '../process/life.ts';

export function createMicrotimeAddon(life: Life): object {
  const now = (): number => Math.round(life.dateMs * 1000);
  return { now, nowDouble: () => now() / 1e6, nowStruct: () => [Math.floor(now() / 1e6), now() % 1e6] };
}
