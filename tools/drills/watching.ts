/** `lightcone watch` as a process of its own, and waiting for what it prints. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../src/base/core/index.ts';
import { commandIn, type Started } from '../../src/cli/testing.ts';

const LOOK_MS = 5;
export const START_MS = 20_000;
/** On busy cores, loading the command alone can take longer than `START_MS`. */
const LAUNCH_MS = 120_000;

export const lines = (watch: Started): readonly string[] => watch.out().split('\n').slice(0, -1);

export function goOn(signal: AbortSignal): void {
  if (signal.aborted) throw new LightconeError('LC_INTERRUPTED', 'interrupted: the servers were stopped, and nothing was shown');
}

/** The time until a line contains the text, or null after `withinMs`. */
export async function seen(watch: Started, text: string, withinMs: number, signal: AbortSignal): Promise<number | null> {
  const start = performance.now();
  while (!lines(watch).some((line) => line.includes(text))) {
    goOn(signal);
    if (performance.now() - start > withinMs) return null;
    await sleep(LOOK_MS);
  }
  return performance.now() - start;
}

/** Starts the watch, waits until it sees one truth, and ends it after the work. */
export async function watching<T>(folder: string, words: string, signal: AbortSignal, work: (watch: Started) => Promise<T>): Promise<T> {
  const watch = commandIn(folder).started(`watch ${words}`);
  try {
    if ((await seen(watch, 'One truth', LAUNCH_MS, signal)) === null)
      throw new LightconeError('LC_ENVIRONMENT', `the watch does not see one truth before the drill: ${watch.out()}`);
    return await work(watch);
  } finally {
    watch.child.kill('SIGINT');
    await watch.ended;
  }
}
