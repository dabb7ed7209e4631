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

/** The sales that a buyer cannot see yet: rate x window x popularity. About so many are sold beyond the stock when it runs out. */
export const unseenSales = ({ requestsPerSecond, popularity, windowMs }: Overselling): number =>
  requestsPerSecond * (windowMs / 1000) * popularity;

/** The expected share of an item's stock that is oversold when it sells out: rate x window x popularity / stock, at most 1. */
export const oversoldShare = (facts: Overselling): number => Math.min(1, unseenSales(facts) / facts.items);

/**
 * The oversold purchases per day of a whole shop in which every item sells like this one, and is restocked whenever it sells out.
 * The result is capped at the daily demand for one item. For a single item, multiply `oversoldShare` by its stock.
 */
export const oversoldPerDay = (facts: Overselling): number =>
  Math.min(oversoldShare(facts), facts.popularity) * facts.requestsPerSecond * 86_400;

/** What stale stock costs a whole shop, under the assumption of `oversoldPerDay`. */
export interface DailyCost {
  readonly perDay: number;
  /** What one more millisecond of lag adds to `perDay`. It is 0 from `cappedFromMs` on. */
  readonly perDayPerMs: number;
  /** The lag at which `oversoldPerDay` reaches its cap. Up to there, the cost is proportional to the lag. */
  readonly cappedFromMs: number;
}

export function dailyCostOfLag(facts: Overselling, itemCost: number): DailyCost {
  const perDay = itemCost * oversoldPerDay(facts);
  // The oversold share equals the popularity when rate x window = stock.
  const cappedFromMs = (1000 * facts.items) / facts.requestsPerSecond;
  const perDayPerMs = facts.windowMs < cappedFromMs ? (itemCost * oversoldPerDay({ ...facts, windowMs: cappedFromMs })) / cappedFromMs : 0;
  return { perDay, perDayPerMs, cappedFromMs };
}

/**
 * How often a read of R nodes misses the newest write, which W of N have: C(N-W, R) / C(N, R) (Bailis et al. 2012). The k
 * newest writes are all missed with the k-th power of it.
 */
export function missShare(nodes: number, reads: number, writes: number): number {
  let share = 1;
  for (let i = 0; i < reads; i++) share *= Math.max(0, nodes - writes - i) / (nodes - i);
  return share;
}
