/** The CPU time of this process and of all below it, such as database servers, including those that have ended (Linux). */
import { readFileSync } from 'node:fs';
import { family } from '../../src/clusters/nemesis/index.ts';

/** The unit of /proc/PID/stat. */
const TICKS_PER_SECOND = 100;

function ticksOf(pid: number): number {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const times = stat
      .slice(stat.lastIndexOf(') ') + 2)
      .split(' ')
      .slice(11, 15);
    return times.reduce((sum, ticks) => sum + Number(ticks), 0);
  } catch {
    // It has just ended, and its time goes to its parent.
    return 0;
  }
}

export const familyCpuSeconds = (): number => family([process.pid]).reduce((sum, { pid }) => sum + ticksOf(pid), 0) / TICKS_PER_SECOND;
