/** Graphs of numbered nodes, on the arrays of the isolation checker. Edge `i` leads from `from[i]` to `to[i]`. */
import { componentsOf, DependencyGraph } from '../../verdicts/checkers/index.ts';

const EDGE_KIND = 1;

/** An edge never leads to a component with a higher number. Without edges, each node keeps its number. */
export function strongComponents(nodes: number, from: readonly number[], to: readonly number[]): ReturnType<typeof componentsOf> {
  const graph = new DependencyGraph(nodes, from.length);
  for (const [edge, node] of from.entries()) graph.add(node, to[edge] as number, EDGE_KIND);
  return componentsOf(graph, EDGE_KIND);
}

/** Returns the search for the items that belong to a group. It is a stable counting sort, which fills each group from its end. */
export function bucketed(groups: number, items: Int32Array, groupOf: (item: number, i: number) => number): (group: number) => Int32Array {
  const [owners, starts, sorted] = [items.map(groupOf), new Int32Array(groups + 1), new Int32Array(items.length)];
  for (const owner of owners) starts[owner] = (starts[owner] as number) + 1;
  for (let group = 1; group <= groups; group++) starts[group] = (starts[group] as number) + (starts[group - 1] as number);
  for (let i = items.length - 1; i >= 0; i--) {
    const owner = owners[i] as number;
    starts[owner] = (starts[owner] as number) - 1;
    sorted[starts[owner]] = items[i] as number;
  }
  return (group) => sorted.subarray(starts[group], starts[group + 1]);
}
