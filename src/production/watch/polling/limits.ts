/** What no tuning can beat: the least time and messages of a write that servers agree on, from a measured round trip. */
import { agreementCosts, LightconeError } from '../../../base/core/index.ts';
import type { Plan } from '../../plan/index.ts';

export interface Limits {
  /** The time from a client's request to its answer, if computing and disks take no time. */
  readonly minLatencyMs: number;
  /** The maximum rate of writes that wait for each other, such as writes to one key. */
  readonly maxThroughputOpsSec: number;
  /** Messages between servers for one write. */
  readonly coordinationOverhead: number;
}

/** `roundTripMs`: measured between the servers. Throws LC_USAGE. */
export function limitsOf(roundTripMs: number, nodes: number, protocol: Plan['protocol'] = 'raft'): Limits {
  if (!(roundTripMs > 0 && Number.isFinite(roundTripMs)))
    throw new LightconeError('LC_USAGE', `a round trip takes more than 0 ms, not ${roundTripMs}`, { roundTripMs });
  const { messages, delays } = agreementCosts[protocol];
  const minLatencyMs = (delays.of(nodes) / 2) * roundTripMs;
  return { minLatencyMs, maxThroughputOpsSec: 1000 / minLatencyMs, coordinationOverhead: messages.of(nodes) };
}
