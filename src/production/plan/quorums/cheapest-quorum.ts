/** Finds the cheapest quorum for changing costs of the nodes: the shortest way through the diagram of the quorums. */
import { always, Diagram, never, type Place } from './diagram.ts';
import type { Quorums } from './quorums.ts';

export class CheapestQuorum {
  /** Places in an order in which answers come first; `never` and `always` are 0 and 1. */
  readonly #node: number[] = [0, 0];
  readonly #yes: Place[] = [never, always];
  readonly #no: Place[] = [never, always];
  readonly #cost: Float64Array;

  /** `nodes` gives each node its number. */
  constructor(quorums: Quorums, nodes: ReadonlyMap<string, number>) {
    const diagram = new Diagram();
    const root = diagram.quorum(quorums, (node) => diagram.ask(nodes.get(node) ?? 0, always, never));
    const moved = new Map<Place, Place>([
      [never, never],
      [always, always],
    ]);
    const move = (place: Place): Place => {
      const there = moved.get(place);
      if (there !== undefined) return there;
      const yes = move(diagram.yes[place] ?? never);
      const no = move(diagram.no[place] ?? never);
      this.#node.push(diagram.variable[place] ?? 0);
      this.#yes.push(yes);
      this.#no.push(no);
      moved.set(place, this.#node.length - 1);
      return this.#node.length - 1;
    };
    move(root);
    this.#cost = new Float64Array(this.#node.length);
  }

  /** Costs are by number of the node, and not negative. Infinity leaves a node out; the cost is Infinity if no quorum is left. */
  find(costs: ArrayLike<number>): { readonly cost: number; readonly nodes: readonly number[] } {
    const cost = this.#cost;
    cost[never] = Number.POSITIVE_INFINITY;
    cost[always] = 0;
    for (let place = 2; place < cost.length; place++)
      cost[place] = Math.min(this.#withNode(place, costs), cost[this.#no[place] ?? never] ?? 0);
    const nodes: number[] = [];
    const total = cost[cost.length - 1] ?? 0;
    if (total === Number.POSITIVE_INFINITY) return { cost: total, nodes };
    let place = cost.length - 1;
    while (place !== always) {
      // Where it costs the same, the node is left out, so that none is superfluous.
      const without = this.#no[place] ?? never;
      const needed = this.#withNode(place, costs) < (cost[without] ?? 0);
      if (needed) nodes.push(this.#node[place] ?? 0);
      place = needed ? (this.#yes[place] ?? never) : without;
    }
    return { cost: total, nodes };
  }

  #withNode(place: Place, costs: ArrayLike<number>): number {
    return (costs[this.#node[place] ?? 0] ?? 0) + (this.#cost[this.#yes[place] ?? never] ?? 0);
  }
}
