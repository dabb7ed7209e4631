/**
 * The processes of this machine and their descendants, from the kernel's /proc. A process is identified by its pid and
 * start time together, because pids are reused and the pair is not. Linux only.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { attempt } from '../../base/node/attempt.ts';
import { readText } from '../../base/node/optional-files.ts';

export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** R, S, D, T (stopped), t (traced), Z (zombie) ... */
  readonly state: string;
  /** The start time in clock ticks since boot. */
  readonly startTime: string;
}

/** Identifies a process even after its pid was reused. */
export interface ProcessIdentity {
  readonly pid: number;
  readonly startTime: string;
}

export const processTableAvailable = (): boolean => existsSync('/proc/self/stat');

/** Identifies the current boot of the machine, because start times count from it. */
export function bootId(): string {
  return readText('/proc/sys/kernel/random/boot_id')?.trim() ?? '';
}

/** null if there is no such process. */
export function processEntry(pid: number): ProcessEntry | null {
  const text = readText(`/proc/${pid}/stat`);
  if (text === undefined) return null;
  // The name stands in brackets and may itself hold brackets and spaces.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return {
    pid,
    state: fields[0] ?? '',
    parent: Number(fields[1]),
    group: Number(fields[2]),
    session: Number(fields[3]),
    startTime: fields[19] ?? '',
  };
}

/** A zombie counts as dead: it only waits for its parent to read its exit code. */
export const isAlive = (entry: ProcessEntry | null): entry is ProcessEntry => entry !== null && entry.state !== 'Z' && entry.state !== 'X';

export function allProcesses(): ProcessEntry[] {
  const found: ProcessEntry[] = [];
  for (const name of readdirSync('/proc')) {
    const pid = Number(name);
    if (!Number.isInteger(pid)) continue;
    const entry = processEntry(pid);
    if (entry !== null) found.push(entry);
  }
  return found;
}

/** True while exactly this process is alive. */
export function isStillThere({ pid, startTime }: ProcessIdentity): boolean {
  const entry = processEntry(pid);
  return isAlive(entry) && entry.startTime === startTime;
}

/**
 * All living descendants of `roots`, and the members of all process groups that these lead. Both are needed:
 * PostgreSQL's backends leave the group but stay children, and a shell's children stay in the group after the shell has
 * ended.
 */
export function family(roots: Iterable<number>, table: readonly ProcessEntry[] = allProcesses()): ProcessEntry[] {
  const members = new Set(roots);
  const leaders = new Set(members);
  for (let size = -1; size !== members.size; ) {
    size = members.size;
    for (const entry of table) if (members.has(entry.parent) || leaders.has(entry.group)) members.add(entry.pid);
  }
  return table.filter((entry) => members.has(entry.pid) && isAlive(entry));
}

/** A variable in the environment with which a process was started; null if it is not set or cannot be read. */
export function environmentOf(pid: number, name: string): string | null {
  const text = attempt(() => readFileSync(`/proc/${pid}/environ`, 'latin1'));
  const found = text?.split('\0').find((entry) => entry.startsWith(`${name}=`));
  return found === undefined ? null : found.slice(name.length + 1);
}

/** Sends a signal. Returns true if the process exists. Signal 0 only tests this. */
export function send(pid: number, signal: NodeJS.Signals | 0): boolean {
  return attempt(() => process.kill(pid, signal)) ?? false;
}
