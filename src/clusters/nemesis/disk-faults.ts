/**
 * Full and slow disks for running processes. A full disk is a limit on file sizes (`prlimit`): every write that would
 * extend a file fails, including those to the log, but writes to allocated space still succeed. For a slow disk,
 * `strace` delays each fsync.
 */
import { readText } from '../../base/node/optional-files.ts';
import type { ManagedProcess, Processes } from './contract.ts';
import { family } from './process-table.ts';
import { feed, programPath } from './program.ts';

/** True if we may trace a process that is not our child. Yama's setting decides, if the kernel has it. */
function mayTrace(): boolean {
  if (process.getuid?.() === 0) return true;
  const scope = readText('/proc/sys/kernel/yama/ptrace_scope');
  return scope === undefined || scope.trim() === '0';
}

export const canFillDisk = (): boolean => programPath('prlimit') !== null;
export const canSlowDisk = (): boolean => programPath('strace') !== null && mayTrace();

const pidsOf = (processes: Processes, node: string): number[] => family(processes.of(node).map(({ pid }) => pid)).map(({ pid }) => pid);

/** The soft limit on file sizes; null if the process has ended. */
export function fileSizeLimit(pid: number): string | null {
  return /^Max file size\s+(\S+)/m.exec(readText(`/proc/${pid}/limits`) ?? '')?.[1] ?? null;
}

/** The pid of the process that traces this one; 0 if there is none, or the process has ended. */
export function tracerOf(pid: number): number {
  return Number(/^TracerPid:\s+(\d+)/m.exec(readText(`/proc/${pid}/status`) ?? '')?.[1] ?? 0);
}

/** Changes only the soft limit, because it can be raised again without root. */
async function limitFiles(processes: Processes, node: string, limit: string): Promise<boolean> {
  const pids = pidsOf(processes, node);
  for (const pid of pids) {
    try {
      await feed('prlimit', ['--pid', String(pid), `--fsize=${limit}:`]);
    } catch (error) {
      // A process that ended meanwhile needs no limit.
      if (fileSizeLimit(pid) !== null) throw error;
    }
  }
  return pids.every((pid) => fileSizeLimit(pid) === limit || fileSizeLimit(pid) === null);
}

/** Resolves to true if the limit is in effect. */
export const fillDisk = (processes: Processes, node: string): Promise<boolean> => limitFiles(processes, node, '1');
export const freeDisk = (processes: Processes, node: string): Promise<boolean> => limitFiles(processes, node, 'unlimited');

const tracerName = (node: string): string => `nemesis/slow-disk-${node}`;

/** Delays every fsync of the node's processes by `syncMs`. Resolves to true if all processes are affected. */
export async function slowDisk(processes: Processes, node: string, syncMs: number, logFile: string): Promise<boolean> {
  await normalDisk(processes, node);
  const pids = pidsOf(processes, node);
  if (pids.length === 0) return true;
  const delay = `inject=fsync,fdatasync,sync_file_range,msync:delay_enter=${Math.round(syncMs * 1000)}`;
  const args = ['-f', '-qq', '-o', '/dev/null', '-e', 'trace=fsync,fdatasync,sync_file_range,msync', '-e', delay];
  const tracer = await processes.spawn({
    owner: tracerName(node),
    command: programPath('strace') ?? 'strace',
    args: [...args, ...pids.flatMap((pid) => ['-p', String(pid)])],
    cwd: '/',
    logFile,
  });
  const held = (): boolean => pids.every((pid) => tracerOf(pid) === tracer.pid);
  for (const end = performance.now() + 3000; performance.now() < end && tracer.running && !held(); ) {
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  return held();
}

/** Resolves to true if none of the node's processes is traced any more. */
export async function normalDisk(processes: Processes, node: string): Promise<boolean> {
  const tracers: readonly ManagedProcess[] = processes.of(tracerName(node));
  // Asked to end, it lets go of those it holds; killed, the kernel does.
  if (tracers.length > 0) await processes.stop(tracerName(node), 2000);
  return pidsOf(processes, node).every((pid) => !tracers.some((tracer) => tracer.pid === tracerOf(pid)));
}
