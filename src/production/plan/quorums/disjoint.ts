/** Whether two kinds of quorums always meet. If not, the proof is one quorum of each without a common node. */
import { always, Diagram, never, type Place } from './diagram.ts';
import { isQuorum, nodesOf, type Quorums } from './quorums.ts';

/** Returns a quorum of `a` and one of `b` that share no node, or null if all of them intersect. */
export function disjoint(a: Quorums, b: Quorums): { a: string[]; b: string[] } | null {
  const nodes = [...new Set([...nodesOf(a), ...nodesOf(b)])];
  const number = new Map(nodes.map((node, i) => [node, i]));
  const diagram = new Diagram();
  // Each node is on one of two sides. Is there a way to divide them that leaves a quorum on both?
  const onSideA = (node: string): Place => diagram.ask(number.get(node) ?? 0, always, never);
  const onSideB = (node: string): Place => diagram.ask(number.get(node) ?? 0, never, always);
  let place = diagram.choose(diagram.quorum(a, onSideA), diagram.quorum(b, onSideB), never);
  if (place === never) return null;
  const sideA = new Set<string>();
  while (place !== always) {
    const yes = diagram.yes[place] ?? never;
    if (yes !== never) sideA.add(nodes[diagram.variable[place] ?? 0] ?? '');
    place = yes === never ? (diagram.no[place] ?? never) : yes;
  }
  return {
    a: smallest(a, [...sideA]),
    b: smallest(
      b,
      nodes.filter((node) => !sideA.has(node)),
    ),
  };
}

/** A quorum within `nodes` of which no node can be left out. */
function smallest(quorums: Quorums, nodes: readonly string[]): string[] {
  const kept = new Set(nodes);
  for (const node of nodes) {
    kept.delete(node);
    if (!isQuorum(quorums, (other) => kept.has(other))) kept.add(node);
  }
  return [...kept];
}
