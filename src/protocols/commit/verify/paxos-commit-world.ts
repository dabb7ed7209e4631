/**
 * A small world of Paxos Commit, or of a mutant, for the explorer. Every node is a resource manager that may refuse.
 * Three nodes are acceptors.
 */
import type { AnyNode, Coverage, ExploreProtocolOptions, WorldOptions } from '../../../simulator/index.ts';
import { defaultPaxosCommitConfig, PaxosCommit, type PaxosCommitConfig, paxosCommitProtocol } from '../index.ts';
import { transactionWorld } from './commit-world.ts';
import type { PaxosCommitClass } from './paxos-commit.ts';

/** A node sends one reminder, then another node takes over. Nodes forget nothing, so the number of states stays small. */
const exploredConfig: PaxosCommitConfig = { ...defaultPaxosCommitConfig, votes: 'choose', voteRetries: 0, snapshotEvery: 0 };

const calm = { timers: 0, crashes: 0, drops: 0, duplicates: 0 } as const;
const few: readonly Coverage[] = [{ disk: 'instant', bounds: { ...calm, timers: 2, crashes: 1 }, inputs: 1 }];
const more: readonly Coverage[] = [{ disk: 'instant', bounds: { ...calm, timers: 1 }, inputs: 1 }];
const most: readonly Coverage[] = [{ disk: 'instant', bounds: calm, inputs: 1 }];

/** A world of `count` nodes. A client asks each node for one transaction of all nodes. */
export function paxosCommitWorld(count: number, node: PaxosCommitClass = PaxosCommit): Omit<ExploreProtocolOptions, 'seed'> {
  return {
    name: `paxos-commit, ${count} nodes`,
    protocol: paxosCommitProtocol as unknown as WorldOptions['protocol'],
    create: (id, peers) => new node(id, peers, exploredConfig) as unknown as AnyNode,
    ...transactionWorld(count),
    coverage: count <= 2 ? few : count === 3 ? more : most,
  };
}
