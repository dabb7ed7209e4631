/**
 * Determines which faults are possible on a real system. Links and processes support some everywhere; others need tools
 * on this machine, or support by the system itself. This is checked before anything starts, so that no run fails
 * halfway.
 */
import { LightconeError } from '../../base/core/index.ts';
import type { Fault, FaultKind } from '../../verdicts/scenario/index.ts';
import { linkFaults } from './contract.ts';
import { canFillDisk, canSlowDisk } from './disk-faults.ts';

/** The functions that the nemesis needs from a running system. A `RunningSystem` has them. */
export interface SystemHooks {
  /** Resolves when the node's processes run. */
  startNode(node: string): Promise<void>;
  /** Deletes the data of the node, which is down. */
  wipe(node: string): Promise<void>;
  /** Deletes the data that the node, which is down, had not forced to disk. */
  losePower?(node: string): Promise<void>;
  /** Moves the node's clock. Absent if the system does not support it. */
  jumpClock?(node: string, byMs: number): Promise<void>;
  readonly actions?: { readonly [name: string]: (node: string) => Promise<void> };
}

const always: readonly FaultKind[] = [...linkFaults, 'kill', 'pause', 'restart', 'disk-loss'];

/** The kinds of faults that are possible on this machine for a system with these functions. */
export function supportedFaults(system: Partial<SystemHooks>): FaultKind[] {
  return [
    ...always,
    ...(system.losePower === undefined ? [] : (['power-loss'] as const)),
    ...(canFillDisk() ? (['disk-full'] as const) : []),
    ...(canSlowDisk() ? (['slow-disk'] as const) : []),
    ...(system.jumpClock === undefined ? [] : (['clock-jump'] as const)),
    ...(system.actions === undefined ? [] : (['action'] as const)),
  ];
}

const reasons: { readonly [kind in FaultKind]?: string } = {
  bandwidth: 'these links drop packets, they do not count bytes; the proxy does',
  'half-open': 'these links do not track connections; the proxy does',
  'slow-close': 'these links do not track connections; the proxy does',
  reset: 'these links do not track connections; the proxy does',
  delay: 'the links drop packets, they cannot hold them back (netem is needed for it); the proxy can',
  duplicate: 'a stream of TCP has no duplicates to deliver',
  reorder: 'a stream of TCP keeps its order',
  'torn-write': 'no way is known to tear a write of a real process; `power-loss` and `disk-loss` come near it',
  'disk-full': 'it needs `prlimit` (package util-linux)',
  'slow-disk': 'it needs `strace`, and the right to trace (root, or kernel.yama.ptrace_scope=0)',
  'clock-jump': "the system has no clock that can be moved (Go programs read the kernel's)",
  'clock-drift': 'no clock of a single process can be changed here',
  'power-loss': 'the system does not say what a power cut leaves of its disk',
  version: 'the system has one version',
  adversary: 'a real process cannot be made to lie',
  action: 'the system offers no actions',
};

export interface Unsupported {
  readonly index: number;
  readonly fault: Fault;
  readonly why: string;
}

/** The faults of a schedule that are not possible, including optional ones, each with the reason. */
export function unsupported(
  faults: readonly Fault[],
  supported: readonly FaultKind[],
  actions: readonly string[] | null = null,
): Unsupported[] {
  return faults.flatMap((fault, index) => {
    if (!supported.includes(fault.fault)) return [{ index, fault, why: reasons[fault.fault] ?? 'the system declares that it cannot' }];
    if (fault.fault !== 'action' || actions === null || actions.includes(fault.name)) return [];
    const known = actions.length === 0 ? 'none' : actions.join(', ');
    return [{ index, fault, why: `there is no action ${JSON.stringify(fault.name)} (there are: ${known})` }];
  });
}

/** Removes the optional faults that are not possible. Throws LC_FAULT_UNSUPPORTED for any other. */
export function refuseUnsupported(faults: readonly Fault[], missing: readonly Unsupported[]): Fault[] {
  const hard = missing.find(({ fault }) => fault.optional !== true);
  if (hard !== undefined) {
    const { index, fault, why } = hard;
    throw new LightconeError('LC_FAULT_UNSUPPORTED', `\`faults[${index}]\` (${fault.fault}) cannot be carried out: ${why}`, {
      index,
      fault: fault.fault,
    });
  }
  return faults.filter((fault) => !missing.some((one) => one.fault === fault));
}
