/**
 * Samples the time in which no thread below this process runs or waits for a core (Linux). Both have the state R in
 * /proc/PID/task/TID/stat, so other load on the machine never counts as waiting.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { attempt } from '../../src/base/node/attempt.ts';

const MEAN_GAP_MS = 250;

export interface Waiting {
  readonly samples: number;
  readonly idleSamples: number;
}

/** Empty if the thread has ended. */
const read = (path: string): string => attempt(() => readFileSync(path, 'utf8')) ?? '';

const threadsOf = (pid: string): string[] => (attempt(() => readdirSync(`/proc/${pid}/task`)) ?? []).map((id) => `/proc/${pid}/task/${id}`);

function threadsBelow(threads: readonly string[]): string[] {
  const children = threads.flatMap((thread) => read(`${thread}/children`).match(/\d+/g) ?? []).flatMap(threadsOf);
  return children.length === 0 ? [] : [...children, ...threadsBelow(children)];
}

function isRunnable(thread: string): boolean {
  const stat = read(`${thread}/stat`);
  return stat[stat.lastIndexOf(') ') + 2] === 'R';
}

/** Samples until `work` has settled. A kernel that does not list children gives no samples. */
export async function sampleWaiting(work: Promise<unknown>): Promise<Waiting> {
  const ended = Promise.allSettled([work]).then(() => true);
  let [samples, idleSamples] = [0, 0];
  // Random gaps cannot fall into step with a poller.
  while (!(await Promise.race([ended, sleep(2 * MEAN_GAP_MS * Math.random(), false)]))) {
    const threads = threadsBelow(threadsOf('self'));
    if (threads.length === 0) continue;
    samples++;
    if (!threads.some(isRunnable)) idleSamples++;
  }
  return { samples, idleSamples };
}
