/**
 * The interface of observers such as the recorder. An observer sees every event and changes nothing: a run has the same
 * hash with and without one.
 */
import type { NodeId, Outcome, Unchecked, Value } from '../../base/core/index.ts';
import type { AnyNode } from '../definition/subject.ts';
import type { MessageFault } from '../plans/plan.ts';

export type Payload = 'message' | 'request' | 'reply';

/** The clocks of the observed world, in microseconds. */
export interface WatchedWorld {
  readonly now: number;
  localNow(id: NodeId): number;
}

/** The invocation or the completion of a workload operation, with the values of the history. */
export interface OperationHalf {
  readonly phase: 'invoke' | Outcome;
  readonly process: number;
  readonly f: string;
  /** A number in register workloads. In a workload with a `kind` it is any `Value`, or absent. */
  readonly key?: Unchecked;
  readonly value?: Value;
  /** The server that answered, or 0 if no server did. */
  readonly server: NodeId;
  readonly revision?: number;
  readonly code?: string;
}

/** What the link does with a message. */
export interface Route {
  /** The time of arrival, or null if the link loses the message. */
  readonly dueUs: number | null;
  readonly fault: MessageFault | undefined;
  /** What arrives. It differs from what was sent after a rewrite. */
  readonly payload: unknown;
}

export interface Observer {
  /** The run begins. */
  begin?(world: WatchedWorld): void;
  sent(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number, route?: Route): void;
  dropped(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number): void;
  delivered(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number): void;
  believed(node: NodeId, kind: string, value: Value, epoch: number): void;
  indicated(node: NodeId, indication: unknown): void;
  /** `via`: the server that a scripted operation was given to. */
  operation?(half: OperationHalf, via?: NodeId): void;
  /** A server made a step. `timers` returns the local times of those that are set. */
  stepped?(id: NodeId, node: AnyNode, timers: () => ReadonlyMap<number, number>): void;
  /** `operations`: the rows of the history that contradict each other, if the check names them. */
  violated?(invariant: string, message: string, operations: readonly number[]): void;
  fault(phase: 'start' | 'end', fault: string, detail: Value): void;
  note(text: string): void;
}
