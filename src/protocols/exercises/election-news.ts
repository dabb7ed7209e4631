/** Tracks the newest moment of each node of which another node has heard, directly or through others. */
import { mergeVectors, type VersionVector } from '../../base/clocks/index.ts';
import type { NodeId } from '../../base/core/index.ts';

/** The entries of its vector clocks are times of sending, in microseconds. They count from 1, because 0 means no news. */
export class News {
  /** A restart keeps them, because a node may have saved what it heard. */
  readonly #clocks = new Map<NodeId, VersionVector>();
  readonly #carried = new WeakMap<object, VersionVector>();

  #clockOf(id: NodeId): VersionVector {
    return this.#clocks.get(id) ?? new Map();
  }

  sent(from: NodeId, message: unknown, nowUs: number): void {
    const clock = new Map(this.#clockOf(from)).set(String(from), nowUs + 1);
    this.#clocks.set(from, clock);
    if (message instanceof Object) this.#carried.set(message, clock);
  }

  received(id: NodeId, from: NodeId, message: unknown): void {
    // A number or a string cannot be recognized again, so it counts as carrying all that its sender knows by now.
    const carried = (message instanceof Object ? this.#carried.get(message) : undefined) ?? this.#clockOf(from);
    this.#clocks.set(id, mergeVectors(this.#clockOf(id), carried));
  }

  /** The number of nodes of which this node has heard something that was sent from `sinceUs` on, itself included. */
  countHeard(id: NodeId, sinceUs: number): number {
    return 1 + [...this.#clockOf(id)].filter(([origin, atUs]) => Number(origin) !== id && atUs > sinceUs).length;
  }
}
