/** The parts of a world of real nodes, and the events that may happen in it. */
import type { Node, NodeId, OptionFields, Reply, Request, Schema, Value } from '../../base/core/index.ts';

/** The events that an observer receives, in the order of effects within a step. */
export type WorldEvent =
  | { readonly kind: 'belief'; readonly node: NodeId; readonly belief: string; readonly value: Value; readonly epoch: number }
  | { readonly kind: 'indication'; readonly node: NodeId; readonly indication: unknown }
  /** A client's request reached a node. Only observers with `requests` receive it. */
  | { readonly kind: 'request'; readonly node: NodeId; readonly from: NodeId; readonly request: Request }
  /** A reply to a client. */
  | { readonly kind: 'reply'; readonly node: NodeId; readonly to: NodeId; readonly reply: Reply }
  | { readonly kind: 'crash'; readonly node: NodeId }
  /** A node broke an invariant of its own, or asked for an effect that the explorer cannot provide. */
  | { readonly kind: 'broken'; readonly node: NodeId; readonly invariant: string; readonly message: string };

export interface Broken {
  readonly invariant: string;
  readonly message: string;
}

/**
 * The history that the invariants need. It is part of the world's state and depends only on the events. It should be
 * small, because worlds with different histories are different states.
 */
export interface HistoryObserver<G> {
  /** The names of the invariants that `broken` may return. */
  readonly invariants: readonly string[];
  readonly initial: G;
  readonly requests?: boolean;
  observe(history: G, event: WorldEvent): G;
  /** Histories with equal keys count as equal. */
  key(history: G): string;
  broken(history: G): Broken | null;
  /** Whether a request was acknowledged in any run so far. If not, an exploration is `unknown`. */
  hasAcknowledged?(): boolean;
  /** Whether reads were asked, and no run so far has answered one. If so, an exploration is `unknown`. */
  hasOnlyFailedReads?(): boolean;
}

/** How often each kind of event may happen in one run. Infinity: any number of times, and the events are not counted. */
export interface WorldBounds {
  /** Timers that fire. */
  readonly timers: number;
  /** Nodes that crash and start again, with any allowed prefix of the records that were not durable. */
  readonly crashes: number;
  /** Messages that are lost. Even with 0 a message may never arrive, because runs may end anywhere. */
  readonly drops: number;
  /** Additional copies of messages that arrive. */
  readonly duplicates: number;
}

export interface WorldOptions {
  readonly name: string;
  readonly protocol: { readonly message: Schema<unknown>; readonly record: Schema<unknown>; readonly timers: readonly string[] };
  create(id: NodeId, peers: readonly NodeId[]): Node<unknown, unknown, unknown>;
  /** The nodes, ascending. */
  readonly nodes: readonly NodeId[];
  /** The requests of clients, at most 30. Each is sent at most once, at any time. `from` is the client; the default is 0. */
  readonly inputs: readonly { readonly node: NodeId; readonly request: Request; readonly from?: NodeId }[];
  /** `ordered`: first in, first out on each link. `unordered`: any order. */
  readonly network: 'ordered' | 'unordered';
  /** `slow`: records become durable one by one, at any later time. `instant`: at once. */
  readonly disk: 'slow' | 'instant';
  readonly bounds: WorldBounds;
  /**
   * Returns whether this message will never change anything at `node`, whatever happens to the node before. Such a
   * message is as good as lost and is removed from the network, which gives the same runs with fewer states. The answer
   * must stay true in every state that the node can reach.
   */
  ignores?(node: Node<unknown, unknown, unknown>, from: NodeId, message: unknown): boolean;
  readonly observer?: HistoryObserver<unknown>;
}

export const WORLD_FIELDS: OptionFields<WorldOptions> = {
  name: 'refuse',
  protocol: 'refuse',
  create: 'refuse',
  nodes: 'refuse',
  inputs: 'refuse',
  network: 'refuse',
  disk: 'refuse',
  bounds: { fields: { timers: 'refuse', crashes: 'refuse', drops: 'refuse', duplicates: 'refuse' } },
  ignores: 'refuse',
  observer: { otherNames: ['invariants'] },
};
