/** The kinds of fault that a program can ask for. */
import type { FaultKind } from '../../scenario/index.ts';
import { refuseDefinition } from '../definition/deployment.ts';

/** The faults that programs support. */
export const programFaults: readonly FaultKind[] = [
  ...(['partition', 'loss', 'delay', 'duplicate', 'reorder', 'kill', 'restart', 'pause'] as const),
  ...(['power-loss', 'disk-loss', 'disk-full', 'slow-disk'] as const),
];

export function checkedFaults(faults: unknown, source: string): readonly FaultKind[] {
  if (!Array.isArray(faults)) return refuseDefinition(source, '`faults` must be a list');
  const strange: unknown = faults.find((fault) => !programFaults.includes(fault));
  if (strange === undefined) return faults;
  return refuseDefinition(source, `\`faults\` does not know ${JSON.stringify(strange)}; there are: ${programFaults.join(', ')}`);
}
