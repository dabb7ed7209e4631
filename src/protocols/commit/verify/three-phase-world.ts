/**
 * A small world of three-phase commit for the explorer. Here a time-out may fire although the other node is only slow,
 * as in a partition. The protocol does not survive that, and the explorer shows how two halves decide differently.
 */
import type { NodeId, Value } from '../../../base/core/index.ts';
import type { AnyNode, ExploreProtocolOptions, WorldOptions } from '../../../simulator/index.ts';
import { defaultThreePhaseConfig, ThreePhaseCommit, type ThreePhaseConfig, threePhaseProtocol } from '../index.ts';
import { DecisionObserver } from './commit-world.ts';

/** One time-out is enough, because more add no new behaviour. */
const exploredConfig: ThreePhaseConfig = { ...defaultThreePhaseConfig, patience: 1, snapshotEvery: 0 };

type ThreePhaseClass = new (id: NodeId, peers: readonly NodeId[], config: ThreePhaseConfig) => ThreePhaseCommit;

/** A world of `count` sites. A client asks each site for one transaction of all sites. */
export function threePhaseWorld(count: number, node: ThreePhaseClass = ThreePhaseCommit): Omit<ExploreProtocolOptions, 'seed'> {
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const op: Value = { f: 'transaction', parts: nodes.map((site) => ({ site, writes: [{ key: 'x', value: 1 }] })) };
  return {
    name: `3pc, ${count} nodes`,
    protocol: threePhaseProtocol as unknown as WorldOptions['protocol'],
    create: (id, peers) => new node(id, peers, exploredConfig) as unknown as AnyNode,
    nodes,
    inputs: nodes.map((asked) => ({ node: asked, from: count + 1, request: { id: asked, session: 0, op, mode: 'write' } })),
    observer: new DecisionObserver(),
    coverage: [{ disk: 'instant', bounds: { timers: 0, crashes: 0, drops: 0, duplicates: 0 }, inputs: 1 }],
  };
}
