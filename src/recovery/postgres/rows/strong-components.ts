/** The strongly connected components of a directed graph (Tarjan 1972). It does not recurse, because paths may be very long. */

export interface Components {
  /** For each node, the number of its component. An edge never leads to a higher number. */
  readonly of: Int32Array;
  readonly count: number;
}

type Nodes = readonly number[] | Int32Array;

/** The edges of node `n` lead to `targets[starts[n]]` up to before `targets[starts[n + 1]]`. */
export function adjacency(nodes: number, from: Nodes, to: Nodes): { starts: Int32Array; targets: Int32Array } {
  const starts = new Int32Array(nodes + 1);
  for (const node of from) starts[node + 1] = (starts[node + 1] as number) + 1;
  for (let node = 0; node < nodes; node++) starts[node + 1] = (starts[node + 1] as number) + (starts[node] as number);
  const [next, targets] = [starts.slice(), new Int32Array(to.length)];
  for (const [edge, node] of from.entries()) {
    targets[next[node] as number] = to[edge] as number;
    next[node] = (next[node] as number) + 1;
  }
  return { starts, targets };
}

/** Edge `i` leads from `from[i]` to `to[i]`. Without edges, each node keeps its number. */
export function strongComponents(nodes: number, from: readonly number[], to: readonly number[]): Components {
  const { starts, targets } = adjacency(nodes, from, to);
  const [visited, lowest, of, nextEdge] = [new Int32Array(nodes), new Int32Array(nodes), new Int32Array(nodes).fill(-1), starts.slice()];
  const open: number[] = [];
  const path: number[] = [];
  let [visits, count] = [0, 0];
  const enter = (node: number): void => {
    visited[node] = ++visits;
    lowest[node] = visits;
    open.push(node);
    path.push(node);
  };
  const lower = (node: number, value: number): void => {
    lowest[node] = Math.min(lowest[node] as number, value);
  };
  for (let root = 0; root < nodes; root++) {
    if (visited[root] === 0) enter(root);
    while (path.length > 0) {
      const node = path.at(-1) as number;
      const edge = nextEdge[node] as number;
      if (edge < (starts[node + 1] as number)) {
        nextEdge[node] = edge + 1;
        const target = targets[edge] as number;
        if (visited[target] === 0) enter(target);
        else if (of[target] === -1) lower(node, visited[target] as number);
        continue;
      }
      path.pop();
      if (lowest[node] === visited[node]) {
        while (of[node] === -1) of[open.pop() as number] = count;
        count++;
      } else lower(path.at(-1) as number, lowest[node] as number);
    }
  }
  return { of, count };
}
