/** Which servers keep a key: the next ones on a ring (Karger et al. 1997), as in Dynamo. */
import { hashText, type NodeId } from '../../base/core/index.ts';

/** Each server has several places, so that its share of the keys is fair. */
const PLACES = 16;

export class Ring {
  readonly #places: readonly { readonly at: number; readonly server: NodeId }[];
  readonly #servers: number;

  constructor(servers: readonly NodeId[]) {
    this.#servers = servers.length;
    this.#places = servers
      .flatMap((server) => Array.from({ length: PLACES }, (_, i) => ({ at: hashText(`${server}/${i}`), server })))
      .sort((a, b) => a.at - b.at || a.server - b.server);
  }

  /** All servers. The first ones keep the key, and the others stand in for them. */
  preferred(key: string): readonly NodeId[] {
    const at = hashText(key);
    const first = this.#places.findIndex((place) => place.at >= at);
    const found = new Set<NodeId>();
    for (let i = Math.max(0, first); found.size < this.#servers; i++)
      found.add((this.#places[i % this.#places.length] as { readonly server: NodeId }).server);
    return [...found];
  }
}
