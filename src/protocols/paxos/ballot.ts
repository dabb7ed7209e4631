/**
 * Ballots (proposal numbers). A ballot is a round and the node that owns it, ordered by round first, so no two nodes
 * ever share one (Lamport, "Paxos made simple", 2.2). It is a single number, so that it can be an epoch: ballot 3002 is
 * round 3 of node 2.
 */
import { LightconeError, type NodeId } from '../../base/core/index.ts';

/** An integer. 0 is no ballot, and is lower than all ballots. */
export type Ballot = number;

/** Node ids must be below this number. */
export const BALLOT_NODES = 1000;

/**
 * Returns the ballot of a round and a node.
 * @throws LC_USAGE for a node id that no ballot can hold
 */
export function makeBallot(round: number, node: NodeId): Ballot {
  if (!(node > 0 && node < BALLOT_NODES))
    throw new LightconeError('LC_USAGE', `Paxos cannot run with node ${node}: ids are 1 to ${BALLOT_NODES - 1}.`, { node });
  return round * BALLOT_NODES + node;
}

export const roundOf = (ballot: Ballot): number => Math.floor(ballot / BALLOT_NODES);

/** The node that owns the ballot. 0 if there is no ballot. */
export const nodeOf = (ballot: Ballot): NodeId => ballot % BALLOT_NODES;

/** The format with which a trace shows ballots, which are its epochs. */
export const ballots = `ballot {/${BALLOT_NODES}}.{%${BALLOT_NODES}}`;

/** The ballot as text. `3.2` is round 3 of node 2. */
export const showBallot = (ballot: Ballot): string => `${roundOf(ballot)}.${nodeOf(ballot)}`;
