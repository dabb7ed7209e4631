/** The verdict of `watch` on running servers, in this process. */
import { onTestFinished } from 'vitest';
import { createMonitor, type Finding, lookingAt, watchedSystem } from '../../src/production/watch/index.ts';

/** Returns a function that polls the servers once more, as a running watch does. */
export function watcherOf(addresses: readonly string[], environment = {}, timeoutMs = 30_000): () => Promise<Finding> {
  const system = watchedSystem(addresses);
  const { words, needsMajority } = system;
  const { look, close } = system.asking(addresses, { environment });
  onTestFinished(async () => await close?.());
  const monitor = createMonitor({ cluster: 'c', collectors: [lookingAt('c', look)], words, needsMajority, timeoutMs });
  return async () => (await monitor.look()).finding;
}

/** `state: sentence` */
export const verdictOf = async (poll: () => Promise<Finding>): Promise<string> =>
  poll().then(({ state, sentence }) => `${state}: ${sentence}`);
