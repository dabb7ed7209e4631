/** Tracks the newest moment of each node of which another node has heard, directly or through others. */
import type { NodeId } from '../core/index.ts';

/** A vector clock whose entries are times of sending, in microseconds. */
type Clock = ReadonlyMap<NodeId, number>;

export class News {
  /** A restart keeps them, because a node may have saved what it heard. */
  readonly #clocks = new Map<NodeId, Clock>();
  readonly #carried = new WeakMap<object, Clock>();

  sent(from: NodeId, message: unknown, nowUs: number): void {
    const clock = new Map(this.#clocks.get(from)).set(from, nowUs);
    this.#clocks.set(from, clock);
    if (message instanceof Object) this.#carried.set(message, clock);
  }

  received(id: NodeId, from: NodeId, message: unknown): void {
    // A number or a string cannot be recognized again, so it counts as carrying all that its sender knows by now.
    const carried = (message instanceof Object ? this.#carried.get(message) : undefined) ?? this.#clocks.get(from) ?? [];
    const clock = new Map(this.#clocks.get(id));
    for (const [origin, atUs] of carried) clock.set(origin, Math.max(atUs, clock.get(origin) ?? 0));
    this.#clocks.set(id, clock);
  }

  /** The number of nodes of which this node has heard something that was sent from `sinceUs` on, itself included. */
  countHeard(id: NodeId, sinceUs: number): number {
    return 1 + [...(this.#clocks.get(id) ?? [])].filter(([origin, atUs]) => origin !== id && atUs >= sinceUs).length;
  }
}
