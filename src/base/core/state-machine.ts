/**
 * The interface between an ordering protocol and a state machine. An ordering protocol (Raft, Paxos, PBFT, Tendermint)
 * indicates `apply` and `readReady`, and refuses a request with an ordinary `reply`. A pure StateMachine applies the
 * agreed operations. `Replica` combines the two.
 */
import type { Writer } from './codec.ts';
import type { NodeId } from './step.ts';
import type { Value } from './value.ts';

/** A deterministic state machine without I/O. Equal operations in equal order give equal states and equal answers. */
export interface StateMachine {
  /**
   * Applies the next agreed operation and returns the answer for its client. A refusal should be a return value. If it throws,
   * it must do so on every replica alike: the client gets LC_STATE_MACHINE, and the changes made so far stay.
   * The machine may keep and change `op`, and likewise the snapshot that it restores: both are its own copies.
   */
  apply(op: Value): Value;
  /** Answers a read without changing the state. */
  query(op: Value): Value;
  /** The whole state, as an immutable value that any node can restore. */
  snapshot(): Value;
  restore(snapshot: Value): void;
  clone(): StateMachine;
  encode(writer: Writer): void;
}

/** A client operation on its way through an ordering protocol, with the session that makes it exactly-once. */
export interface Command {
  readonly session: number;
  readonly id: number;
  readonly op: Value;
}

/** Positions `first`, `first + 1`, ... are agreed. A null command (no-op, membership change) only advances the position. */
export interface ApplyIndication {
  readonly kind: 'apply';
  readonly first: number;
  readonly commands: readonly (Command | null)[];
}
/** From `index` on, the state includes everything that was acknowledged before the linearizable read (session, id) was sent. */
export interface ReadReadyIndication {
  readonly kind: 'readReady';
  readonly session: number;
  readonly id: number;
  readonly index: number;
}
/** Replaces the state by `snapshot`, which contains all positions up to `index`. */
export interface RestoreIndication {
  readonly kind: 'restore';
  readonly index: number;
  readonly snapshot: Value;
}
/** The leader according to this node; 0 if unknown. */
export interface LeaderIndication {
  readonly kind: 'leader';
  readonly leader: NodeId;
  readonly epoch: number;
}

export type OrderingIndication = ApplyIndication | ReadReadyIndication | RestoreIndication | LeaderIndication;

/** A request of the layer above to an ordering protocol: `snapshot` replaces all positions up to `index`. */
export interface CompactRequest {
  readonly type: 'compact';
  readonly index: number;
  readonly snapshot: Value;
}
