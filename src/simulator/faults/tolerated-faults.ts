/** The faults that a group tolerates if its nodes write down everything that they must remember before they speak. */
import type { FaultKind } from '../../verdicts/scenario/index.ts';

const crashesAndLinks: readonly FaultKind[] = [
  'partition',
  'loss',
  'delay',
  'duplicate',
  'reorder',
  'kill',
  'pause',
  'restart',
  'torn-write',
  'disk-full',
  'slow-disk',
  'clock-jump',
];

/**
 * The faults that a protocol tolerates if its answers never depend on the speed of clocks, because time-outs only ask
 * other nodes.
 */
export const withoutLeases: readonly FaultKind[] = [...crashesAndLinks, 'clock-drift'];

/**
 * The faults that a protocol with leases tolerates. Leases rely on clocks that run at about the same speed. Servers of
 * two versions work together.
 */
export const withLeasesAndVersions: readonly FaultKind[] = [...crashesAndLinks, 'version'];
