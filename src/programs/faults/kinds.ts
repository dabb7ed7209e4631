/** The kinds of fault that a program can ask for. */
import type { FaultKind } from '../../scenario/index.ts';
import { replicaFaults } from './replica-faults.ts';

/** The faults of links, processes and disks that programs support. */
export const programFaults: readonly FaultKind[] = [
  ...(['partition', 'loss', 'delay', 'duplicate', 'reorder', 'kill', 'restart', 'pause'] as const),
  ...(['power-loss', 'disk-loss', 'disk-full', 'slow-disk'] as const),
];

/** What else happens to a service in production. */
export const productionFaults = [
  'reset',
  'terminate',
  'half-open',
  'outage',
  'database-restart',
  'database-crash',
  'deploy',
  'crash-loop',
  'start-together',
  'burst',
  'first-start',
  ...replicaFaults,
] as const;

export type ProgramFault = FaultKind | (typeof productionFaults)[number];

export const allProgramFaults: readonly ProgramFault[] = [...programFaults, ...productionFaults];

/**
 * The faults of a program with `operations` that names none. Use it to add or leave out some.
 *
 * @example
 * ```ts
 * import { defaultFaults } from 'lightcone/programs';
 *
 * const faults = defaultFaults.filter((kind) => kind !== 'half-open');
 * ```
 */
export const defaultFaults: readonly ProgramFault[] = Object.freeze([
  ...(['partition', 'kill', 'pause', 'delay', 'loss'] as const),
  ...productionFaults.filter((kind) => kind !== 'first-start'),
]);

export const defaultKeyValueFaults = defaultFaults.filter((kind) => !['delay', 'loss', 'outage', 'burst'].includes(kind));

/** Whether the simulator itself carries the fault out, on any node. */
export const isGeneralFault = (kind: string): kind is FaultKind => programFaults.includes(kind as FaultKind);
