/**
 * Ends the processes that a run left behind, and no others: those in a pid file (if pid, start time and boot match),
 * their descendants, the members of their groups, and all with the run's mark in their environment.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { namesIn } from '../../base/node/optional-files.ts';
import { isHostAlive, type PidFile, pidFolder, RUN_VARIABLE, readHostFile, readPidFiles } from './pid-files.ts';
import { allProcesses, bootId, environmentOf, family, isAlive, type ProcessEntry, send } from './process-table.ts';

export interface Reaped {
  readonly run: string;
  readonly owner: string;
  readonly pid: number;
}

/** The living processes of a run. A process without a pid file counts only if it has the run's mark. */
export function processesOfRun(run: string, files: readonly PidFile[]): ProcessEntry[] {
  const table = allProcesses();
  const boot = bootId();
  const byPid = new Map(table.map((entry) => [entry.pid, entry]));
  const roots = files.filter((file) => file.run === run && file.boot === boot && byPid.get(file.pid)?.startTime === file.startTime);
  const ours = new Map(family(new Set(roots.map(({ pid }) => pid)), table).map((entry) => [entry.pid, entry]));
  for (const entry of table) {
    if (!ours.has(entry.pid) && isAlive(entry) && environmentOf(entry.pid, RUN_VARIABLE) === run) ours.set(entry.pid, entry);
  }
  ours.delete(process.pid);
  return [...ours.values()];
}

/**
 * Sends SIGKILL to all processes of a run until none is left. null if some do not end. It blocks the thread while it
 * waits, so use it only where nothing else has to run.
 */
function endRun(run: string, files: readonly PidFile[]): Reaped[] | null {
  const owners = new Map(files.map(({ pid, owner }) => [pid, owner]));
  const ended = new Map<number, Reaped>();
  const pause = new Int32Array(new SharedArrayBuffer(4));
  for (let look = 0; look < 200; look++) {
    const left = processesOfRun(run, files);
    if (left.length === 0) return [...ended.values()];
    for (const { pid } of left) {
      send(pid, 'SIGKILL');
      ended.set(pid, { run, owner: owners.get(pid) ?? '', pid });
    }
    Atomics.wait(pause, 0, 0, 5);
  }
  return null;
}

/**
 * Ends all processes of the run whose pid files are in `folder`, even if its host is alive, and returns them. `alsoRun`
 * is found by its mark even if the folder is gone. Blocks for some milliseconds.
 */
export function reapFolder(folder: string, alsoRun?: string): Reaped[] {
  const files = readPidFiles(folder);
  const runs = new Set(files.map(({ run }) => run));
  if (alsoRun !== undefined) runs.add(alsoRun);
  const host = readHostFile(folder);
  if (host !== null && host.boot === bootId()) runs.add(host.run);
  const ended: Reaped[] = [];
  let clean = true;
  for (const run of runs) {
    const gone = endRun(run, files);
    if (gone === null) clean = false;
    else ended.push(...gone);
  }
  if (clean) rmSync(folder, { recursive: true, force: true });
  return ended;
}

/**
 * Ends the processes of runs whose host is dead. Each folder in `runsDirectory` belongs to one run. Runs with a living
 * host are not affected.
 */
export function reapLeftovers(runsDirectory: string): Reaped[] {
  return namesIn(runsDirectory).flatMap((name) => {
    const folder = pidFolder(join(runsDirectory, name));
    return readHostFile(folder) === null || isHostAlive(folder) ? [] : reapFolder(folder);
  });
}
