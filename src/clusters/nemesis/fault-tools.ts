/** The faults that need a program or a permission on this machine, and whether it is available. */
import { canFillDisk, canSlowDisk } from './disk-faults.ts';
import { whyNoNamespaces } from './namespace-links.ts';
import { clockLibrary } from './process-clock.ts';
import { programPath } from './program.ts';

export interface FaultTool {
  /** A kind of fault, or `--links namespaces`. */
  readonly fault: string;
  /** The reason why the fault is not possible here, as a clause; null if it is possible. */
  readonly lacks: string | null;
}

const whyNoSlowDisk = (): string | null => {
  if (canSlowDisk()) return null;
  if (programPath('strace') === null) return 'strace is not installed (package strace)';
  return 'this user may not trace processes (it needs root, or kernel.yama.ptrace_scope=0)';
};

export const faultTools = (): readonly FaultTool[] => [
  { fault: 'disk-full', lacks: canFillDisk() ? null : 'prlimit is not installed (package util-linux)' },
  { fault: 'slow-disk', lacks: whyNoSlowDisk() },
  { fault: 'clock-jump', lacks: clockLibrary() === null ? 'libfaketime is not installed (package libfaketime)' : null },
  { fault: '--links namespaces', lacks: whyNoNamespaces() },
];
