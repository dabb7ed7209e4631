/** How fast news spread by gossip. */

export interface GossipSize {
  readonly members: number;
  /** The number of members that each informed member tells in a round. */
  readonly fanout: number;
}

/**
 * The expected rounds until all know, if members never stop telling. At first informed members multiply, and in the end the last
 * ones have to be met by chance (Pittel 1987, for one told in a round).
 */
export const gossipRounds = ({ members, fanout }: GossipSize): number =>
  Math.log(members) / Math.log(fanout + 1) + Math.log(members) / fanout;
