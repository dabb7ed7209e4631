/** Where observations come from. Each collector asks its servers all at the same time, and only reads unless it says otherwise. */
import type { CanaryOperation, Measure } from './observation.ts';
import type { View } from './view.ts';

export interface Collected {
  readonly views?: readonly View[];
  readonly measures?: readonly Measure[];
  readonly operations?: readonly CanaryOperation[];
}

export interface Collector {
  /** The collector's name. If the collector fails, messages use it in place of its servers. */
  readonly name: string;
  /** Returns the view of each server within this time. A server that does not answer gives a `Silence`. */
  collect(timeoutMs: number): Promise<Collected>;
  close?(): Promise<void>;
}

/**
 * Makes a collector for `createMonitor` from a function that asks each server for its state, such as `lookAtEtcd`.
 *
 * @example
 * ```ts
 * import { lookingAt } from 'lightcone';
 *
 * const common = { cluster: 'shop', epoch: 1, position: 42, heldBack: null, receives: true };
 *
 * export const collector = lookingAt('shop', async () => [
 *   { ...common, node: 'db-1', instance: 'db-1', role: 'primary' },
 *   { node: 'db-2', silence: 'refuses connections' },
 * ]);
 * ```
 */
export const lookingAt = (name: string, look: (timeoutMs: number) => Promise<readonly View[]>): Collector => ({
  name,
  collect: async (timeoutMs) => ({ views: await look(timeoutMs) }),
});

/** What a collector says, or that it failed: one that breaks must not silence the others. */
export async function collected(collector: Collector, timeoutMs: number): Promise<Collected> {
  try {
    return await collector.collect(timeoutMs);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { views: [{ node: collector.name, silence: `could not be asked (${why})`, cause: 'watcher' }] };
  }
}
