/**
 * The interface between the world and the code that controls it. The world reports the nodes' beliefs and replies to its
 * director.
 */
import type { BeliefKind, NodeId, Reply, Value } from '../../base/core/index.ts';

export interface Director {
  control(what: number, index: number): void;
  indicated(node: NodeId, indication: unknown): void;
  believed(node: NodeId, kind: BeliefKind, value: Value, epoch: number): void;
  /** A client finished an operation. */
  completed(client: NodeId, reply: Reply, server: NodeId): void;
}
