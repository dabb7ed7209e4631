/**
 * A small world of three-phase commit for the explorer. Here a time-out may fire although the other node is only slow,
 * as in a partition. The protocol does not survive that, and the explorer shows how two halves decide differently.
 */
import type { AnyNode, ExploreProtocolOptions, WorldOptions } from '../../../simulator/index.ts';
import { defaultThreePhaseConfig, ThreePhaseCommit, type ThreePhaseConfig, threePhaseProtocol } from '../index.ts';
import { transactionWorld } from './commit-world.ts';
import type { ThreePhaseClass } from './three-phase.ts';

/** One time-out is enough, because more add no new behaviour. */
const exploredConfig: ThreePhaseConfig = { ...defaultThreePhaseConfig, patience: 1, snapshotEvery: 0 };

/** A world of `count` sites. A client asks each site for one transaction of all sites. */
export function threePhaseWorld(count: number, node: ThreePhaseClass = ThreePhaseCommit): Omit<ExploreProtocolOptions, 'seed'> {
  return {
    name: `3pc, ${count} nodes`,
    protocol: threePhaseProtocol as unknown as WorldOptions['protocol'],
    create: (id, peers) => new node(id, peers, exploredConfig) as unknown as AnyNode,
    ...transactionWorld(count),
    coverage: [{ disk: 'instant', bounds: { timers: 0, crashes: 0, drops: 0, duplicates: 0 }, inputs: 1 }],
  };
}
