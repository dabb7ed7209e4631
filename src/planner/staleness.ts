/** What it costs to decide by old data. */

export interface Overselling {
  /** Purchases a second that are tried for everything. */
  readonly requestsPerSecond: number;
  /** Share of them for the item. */
  readonly popularity: number;
  /** How old what a buyer sees may be. */
  readonly windowMs: number;
  /** How many there are of the item. */
  readonly items: number;
}

/**
 * The expected share of purchases that are sold twice: rate x window x popularity / stock, at most 1. An item is sold twice if a
 * second replica sells it before it learns of the first sale.
 */
export const oversoldShare = ({ requestsPerSecond, popularity, windowMs, items }: Overselling): number =>
  Math.min(1, (requestsPerSecond * (windowMs / 1000) * popularity) / items);

/** The expected number of the item's purchases per day that are sold twice: at most all of them. */
export const oversoldPerDay = (facts: Overselling): number =>
  Math.min(oversoldShare(facts), facts.popularity) * facts.requestsPerSecond * 86_400;

/**
 * How often a read of R nodes misses the newest write, which W of N have: C(N-W, R) / C(N, R) (Bailis et al. 2012). The k
 * newest writes are all missed with the k-th power of it.
 */
export function missShare(nodes: number, reads: number, writes: number): number {
  let share = 1;
  for (let i = 0; i < reads; i++) share *= Math.max(0, nodes - writes - i) / (nodes - i);
  return share;
}
