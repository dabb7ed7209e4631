/** How fast news spread by gossip. */

export interface GossipSize {
  readonly members: number;
  /** The number of members that each informed member tells in a round. */
  readonly fanout: number;
}

/**
 * The expected number of rounds until all members are informed, if none stops sending. At first the informed members multiply.
 * The last ones are reached by chance (Pittel 1987, for a fanout of 1).
 */
export const gossipRounds = ({ members, fanout }: GossipSize): number =>
  Math.log(members) / Math.log(fanout + 1) + Math.log(members) / fanout;
