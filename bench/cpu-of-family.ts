/** The CPU time of a simulation with real servers. */
import { readFileSync } from 'node:fs';
import { family } from '../src/clusters/nemesis/index.ts';

/** The unit of /proc/PID/stat. */
const TICK_MS = 10;

/** Of this process and of the servers below it, including those that have ended. */
export function cpuMs(): number {
  const ticks = family([process.pid]).flatMap(
    ({ pid }) => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ').slice(11, 15) ?? [],
  );
  return TICK_MS * ticks.reduce((sum, count) => sum + Number(count), 0);
}
