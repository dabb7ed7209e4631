/**
 * The usual kinds of quorums, each with its formula. Wherever a node is expected, quorums may stand as well:
 * `majority([majority(['a', 'b', 'c']), majority(['d', 'e', 'f']), 'g'])`.
 */
import { nodesOf, type QuorumSystem, type Quorums, quorumError, totalWeight } from './quorums.ts';

/** Refuses what cannot be, such as 4 of 3. */
function checked(quorums: Quorums): Quorums {
  nodesOf(quorums);
  return quorums;
}

/** Any k of the nodes. */
export const threshold = (k: number, nodes: readonly Quorums[]): Quorums => checked({ of: k, among: nodes });

/** More than half: floor(n / 2) + 1. Any two majorities meet (Thomas 1979). */
export const majority = (nodes: readonly Quorums[]): Quorums => threshold(Math.floor(nodes.length / 2) + 1, nodes);

/** More than half of all weight (Gifford 1979). A node of weight 0 has no vote. */
export function weighted(weights: { readonly [node: string]: number }): Quorums {
  const gate = { of: 1, among: Object.keys(weights), weights: Object.values(weights) };
  checked(gate);
  return { ...gate, of: Math.floor(totalWeight(gate) / 2) + 1 };
}

/** Reads take a whole row, writes one node of every row (as in Whittaker et al. 2021, section 2). */
export function grid(rows: readonly (readonly Quorums[])[]): QuorumSystem {
  const reads = threshold(
    1,
    rows.map((row) => threshold(row.length, row)),
  );
  return { reads, writes: dual(reads) };
}

/** Any R nodes read and any W nodes write. Reads and writes intersect if R + W > n (see `disjoint`). Two writes intersect if 2 W > n. */
export const flexible = (nodes: readonly Quorums[], reads: number, writes: number): QuorumSystem => ({
  reads: threshold(reads, nodes),
  writes: threshold(writes, nodes),
});

/**
 * Of n nodes f = floor((n - 1) / 3) may lie. Quorums of ceil((n + f + 1) / 2) share more than f nodes, so at least one
 * that is honest, and the n - f honest nodes suffice for one (Malkhi and Reiter 1998).
 */
export function byzantine(nodes: readonly Quorums[]): Quorums {
  const liars = Math.floor((nodes.length - 1) / 3);
  if (liars < 1) throw quorumError(`${nodes.length} nodes tolerate no Byzantine node: 3 f + 1 are needed for f, so at least 4`);
  return threshold(Math.ceil((nodes.length + liars + 1) / 2), nodes);
}

/** The smallest sets that meet every one of `quorums`: k of n becomes n - k + 1 of n, at every level. */
export function dual(quorums: Quorums): Quorums {
  if (typeof quorums === 'string') return quorums;
  return { ...quorums, of: totalWeight(quorums) - quorums.of + 1, among: quorums.among.map(dual) };
}
