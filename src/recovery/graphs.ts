/** Graphs of numbered nodes, on the arrays of the isolation checker. Edge `i` leads from `from[i]` to `to[i]`. */
import { componentsOf, DependencyGraph } from '../checkers/index.ts';

type Nodes = readonly number[] | Int32Array;
const EDGE_KIND = 1;

function graphOf(nodes: number, from: Nodes, to: Nodes): DependencyGraph {
  const graph = new DependencyGraph(nodes, from.length);
  for (const [edge, node] of from.entries()) graph.add(node, to[edge] ?? -1, EDGE_KIND);
  return graph;
}

/** An edge never leads to a component with a higher number. Without edges, each node keeps its number. */
export const strongComponents = (nodes: number, from: Nodes, to: Nodes): ReturnType<typeof componentsOf> =>
  componentsOf(graphOf(nodes, from, to), EDGE_KIND);

/** Returns the search for the items that belong to a group. */
export function bucketed(groups: number, items: Int32Array, groupOf: (item: number, i: number) => number): (group: number) => Int32Array {
  const { starts, order } = graphOf(groups, items.map(groupOf), []).adjacency();
  const sorted = order.map((i) => items[i] as number);
  return (group) => sorted.subarray(starts[group], starts[group + 1]);
}
