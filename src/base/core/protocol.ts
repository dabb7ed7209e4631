/** A protocol as a host needs it: a function that creates a node, and the schemas of messages and journal records. */
import type { Schema } from './schema.ts';
import type { Node, NodeId } from './step.ts';

export interface Protocol<Config, M, R, I> {
  readonly name: string;
  /** Creates a node that has not received `start` yet. `peers` includes `id` and is in ascending order. */
  create(id: NodeId, peers: readonly NodeId[], config: Config): Node<M, R, I>;
  readonly message: Schema<M>;
  readonly record: Schema<R>;
  /** Names of the timers, by number. */
  readonly timers: readonly string[];
}
