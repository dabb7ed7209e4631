/** The kinds of fault that a program can name in `faults`, each with the programs that get it by default. */
import type { FaultKind } from '../../verdicts/scenario/index.ts';
import { refuseDefinition } from './deployment.ts';

/** The faults of links, processes and disks, which scenarios have too. */
const GENERAL_FAULTS = {
  partition: 'all',
  loss: 'operations',
  delay: 'operations',
  duplicate: 'none',
  reorder: 'none',
  kill: 'all',
  restart: 'none',
  pause: 'all',
  'power-loss': 'none',
  'disk-loss': 'none',
  'disk-full': 'none',
  'slow-disk': 'none',
} as const;

/** The order is that of lists in messages. */
const DEFAULT_FOR = {
  ...GENERAL_FAULTS,
  reset: 'all',
  terminate: 'all',
  'half-open': 'all',
  outage: 'operations',
  'database-restart': 'all',
  'database-crash': 'all',
  deploy: 'all',
  'crash-loop': 'all',
  'start-together': 'all',
  burst: 'operations',
  'first-start': 'none',
  'replica-lag': 'all',
  'replica-restart': 'all',
  failover: 'all',
  switchover: 'all',
  'split-brain': 'all',
  calendar: 'none',
  'clock-skew': 'none',
} as const;

export type SupportedFault = keyof typeof DEFAULT_FOR;
export type ProgramFault = FaultKind | SupportedFault;

export const isGeneralFault = (kind: string): kind is FaultKind => Object.hasOwn(GENERAL_FAULTS, kind);

export const allProgramFaults = Object.keys(DEFAULT_FOR) as readonly ProgramFault[];

/** The faults of links, processes and disks that programs support. */
export const programFaults: readonly FaultKind[] = allProgramFaults.filter(isGeneralFault);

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
export const defaultFaults: readonly ProgramFault[] = Object.freeze(
  allProgramFaults.filter((kind) => DEFAULT_FOR[kind as SupportedFault] !== 'none'),
);

export const defaultKeyValueFaults = allProgramFaults.filter((kind) => DEFAULT_FOR[kind as SupportedFault] === 'all');

export function checkedFaults(faults: unknown, source: string): readonly ProgramFault[] {
  if (!Array.isArray(faults)) return refuseDefinition(source, '`faults` must be a list');
  const strange = faults.findIndex((fault) => !allProgramFaults.includes(fault));
  if (strange < 0) return faults;
  return refuseDefinition(source, `\`faults\` does not know ${JSON.stringify(faults[strange])}; there are: ${allProgramFaults.join(', ')}`);
}
