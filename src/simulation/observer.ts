/**
 * The interface of observers such as the recorder. An observer sees every event and changes nothing: a run has the same
 * hash with and without one.
 */
import type { NodeId, Outcome, Unchecked, Value } from '../core/index.ts';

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

export interface Observer {
  /** The run begins. */
  begin?(world: WatchedWorld): void;
  sent(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number): void;
  dropped(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number): void;
  delivered(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number): void;
  believed(node: NodeId, kind: string, value: Value, epoch: number): void;
  indicated(node: NodeId, indication: unknown): void;
  operation?(half: OperationHalf): void;
  fault(phase: 'start' | 'end', fault: string, detail: Value): void;
  note(text: string): void;
}
