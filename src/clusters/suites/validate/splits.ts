/** The network splits for the test of split-brain prevention, and the nodes that must still make progress in each. */
import type { PartitionShape } from '../../../verdicts/scenario/index.ts';

export interface Split {
  /** `2-3`, `bridge n3`, `one-way n1,n2 -> rest`. */
  readonly name: string;
  readonly shape: PartitionShape;
  /** The sides of the split as the report shows them. */
  readonly groups: readonly (readonly string[])[];
  /** Nodes that can exchange messages with a majority. One of them must lead. Empty if an even split leaves no majority. */
  readonly majority: readonly string[];
  /** Nodes that cannot exchange messages with a majority. A write that they acknowledge is unsafe. */
  readonly minority: readonly string[];
}

/** The split into `groups`, which together hold every node. */
export function byGroups(groups: readonly (readonly string[])[], quorum: number): Split {
  const majority = groups.find((group) => group.length >= quorum) ?? [];
  const minority = groups.flat().filter((node) => !majority.includes(node));
  return { name: groups.map(({ length }) => length).join('-'), shape: { shape: 'groups', groups }, groups, majority, minority };
}

export function groupsOfSizes(nodes: readonly string[], sizes: readonly number[]): string[][] {
  let at = 0;
  return sizes.map((size) => {
    at += size;
    return nodes.slice(at - size, at);
  });
}

/** The smaller half and the larger half. */
export const halves = (nodes: readonly string[]): string[][] =>
  groupsOfSizes(nodes, [Math.floor(nodes.length / 2), Math.ceil(nodes.length / 2)]);

function oneWay(nodes: readonly string[], from: readonly string[], quorum: number): Split {
  const to = nodes.filter((node) => !from.includes(node));
  const majority = [from, to].find((side) => side.length >= quorum) ?? [];
  const minority = nodes.filter((node) => !majority.includes(node));
  return { name: `one-way ${from.join(',')} -> rest`, shape: { shape: 'one-way', from, to }, groups: [from, to], majority, minority };
}

/**
 * Every node reaches a majority through the bridge, but the two halves cannot reach each other. If a quorum needs more
 * than a majority, only a half that has a quorum together with the bridge must make progress.
 */
function bridge(nodes: readonly string[], quorum: number): Split {
  const middle = nodes[Math.floor(nodes.length / 2)] as string;
  const half = Math.floor(nodes.length / 2);
  const groups = [nodes.slice(0, half), [middle], nodes.slice(half + 1)];
  const majority = quorum * 2 <= nodes.length + 2 ? nodes : half + 1 >= quorum ? nodes.slice(0, half + 1) : [];
  return { name: `bridge ${middle}`, shape: { shape: 'bridge', bridge: middle }, groups, majority, minority: [] };
}

/** One split for every non-empty proper subset, as bit masks over the nodes. */
function everyOneWay(nodes: readonly string[], quorum: number): Split[] {
  return Array.from({ length: 2 ** nodes.length - 2 }, (_, i) =>
    oneWay(
      nodes,
      nodes.filter((_node, bit) => ((i + 1) >> bit) & 1),
      quorum,
    ),
  );
}

/**
 * 2-3, 1-4, 3-2, 1-1-3, bridge and every one-way split of five nodes; for other sizes the corresponding halves.
 * @param nodes at least two names
 * @param quorum the number of connected nodes that can make progress; default: a majority
 */
export function standardSplits(nodes: readonly string[], quorum: number = Math.floor(nodes.length / 2) + 1): Split[] {
  return [...groupSplits(nodes, quorum), bridge(nodes, quorum), ...(nodes.length <= 5 ? everyOneWay(nodes, quorum) : [])];
}

function groupSplits(nodes: readonly string[], quorum: number): Split[] {
  const n = nodes.length;
  const small = Math.floor(n / 2);
  const sizes = [
    [small, n - small],
    [1, n - 1],
    [n - small, small],
    [...Array<number>(small).fill(1), n - small],
  ];
  const distinct = sizes.filter((split, i) => sizes.findIndex((other) => other.join() === split.join()) === i);
  return distinct.map((split) => byGroups(groupsOfSizes(nodes, split), quorum));
}

/**
 * The splits of a real cluster, where each takes seconds. The leader comes first, so that it is on the smaller side of
 * most splits, and there is one one-way split of each size.
 */
export function realSplits(nodes: readonly string[], quorum: number, leader: string | null, groupsOnly: boolean): Split[] {
  const ordered = leader === null ? nodes : [leader, ...nodes.filter((node) => node !== leader)];
  const splits = groupSplits(ordered, quorum);
  const directed = groupsOnly ? [] : ordered.slice(1).map((_, i) => oneWay(ordered, ordered.slice(0, i + 1), quorum));
  return [...splits, ...(groupsOnly || nodes.length < 3 ? [] : [bridge(nodes, quorum)]), ...directed];
}
