/**
 * The step contract: a node is a deterministic state machine without I/O.
 *
 * `step(input, out)` is synchronous. The host (simulator, explorer, process, browser) provides time, randomness, links,
 * disks and keys. The node only writes effects. The same inputs and random choices give the same effects on every host.
 * The README of this module lists the duties of a host.
 */
import type { BeliefKind } from './beliefs.ts';
import type { Writer } from './codec.ts';
import type { Value } from './value.ts';

/** A positive integer that is unique in a cluster. Clients are nodes too. Protocols iterate over peers in ascending order. */
export type NodeId = number;

/** Identifies one slow operation. Tokens strictly increase within a module. 0 means that there is nothing to wait for. */
export type Token = number;

/**
 * How a node proves the origin of a statement. A `signature` (Ed25519) can be checked by anybody and forwarded as
 * evidence. An `authenticator` is a vector of MACs, one for each other node. Each receiver can check only its own MAC
 * and cannot convince others with it (Castro, Liskov 1999, 5.2.2). A Byzantine node may make some of its MACs valid and
 * others invalid.
 */
export type Proof = 'signature' | 'authenticator';

/** A client's request to a service. `id` is unique within `session` and increases. */
export interface Request {
  readonly id: number;
  /** Identifies one client's exactly-once session; retries reuse `session` and `id`. */
  readonly session: number;
  readonly op: Value;
  readonly mode: RequestMode;
  /** Answer only from a state with at least this revision, which an earlier reply contained. */
  readonly minRevision?: number;
}

/**
 * `write`: ordered and applied exactly once. `linearizable`: a read that sees every write acknowledged before it was
 * sent. `stale`: a read of the current state of this node. `admin`: membership, leadership, maintenance.
 */
export type RequestMode = 'write' | 'linearizable' | 'stale' | 'admin';

/** `ok`: done. `fail`: it certainly did not and will not take effect. `info`: unknown; it may take effect at any later time. */
export type Outcome = 'ok' | 'fail' | 'info';

export interface Reply {
  readonly id: number;
  readonly session: number;
  readonly outcome: Outcome;
  readonly value?: Value;
  /** An error code (`LC_...`) when the outcome is not ok. */
  readonly code?: string;
  /** The position of the state that answered, in the agreed order. */
  readonly revision?: number;
  /** The mode in which the request was served. It may differ from the requested one. */
  readonly mode?: RequestMode;
  /** The node to ask instead, if known. */
  readonly leader?: NodeId;
  /** More replies to the same request will follow (watches). */
  readonly more?: boolean;
}

interface At {
  /** The node's local clock, integer microseconds. It may jump, in both directions. */
  readonly now: number;
}
/** The first input after every start. `records` are the surviving journal records, oldest first. They are empty on the first start. */
export interface StartInput<R> extends At {
  readonly kind: 'start';
  readonly records: readonly R[];
}
export interface MessageInput<M> extends At {
  readonly kind: 'message';
  readonly from: NodeId;
  readonly message: M;
}
export interface TimerInput extends At {
  readonly kind: 'timer';
  readonly timer: number;
}
/** `from` is the client node, or 0 for the module above (see `compose`). */
export interface RequestInput extends At {
  readonly kind: 'request';
  readonly from: NodeId;
  readonly request: Request;
}
/** The answer to a request of this node. `from` is the node that answered, and `port` the lower module, if it was one. */
export interface ReplyInput extends At {
  readonly kind: 'reply';
  readonly from: NodeId;
  readonly port: string;
  readonly reply: Reply;
}
/** An indication of the lower module at `port`. */
export interface IndicationInput extends At {
  readonly kind: 'indication';
  readonly port: string;
  readonly indication: unknown;
}
/** The record with this token and all records before it are durable. There is one such input for each persist, in order. */
export interface PersistedInput extends At {
  readonly kind: 'persisted';
  readonly token: Token;
}
/** The node's clock was set since its last input. Durations measured across this moment are meaningless. See the duties of a host. */
export interface ClockInput extends At {
  readonly kind: 'clock';
}
/** `value` is null if the data does not exist, or no longer. */
export interface LoadedInput extends At {
  readonly kind: 'loaded';
  readonly token: Token;
  readonly value: unknown;
}
export interface SignedInput extends At {
  readonly kind: 'signed';
  readonly token: Token;
  readonly signature: Value;
}
export interface VerifiedInput extends At {
  readonly kind: 'verified';
  readonly token: Token;
  readonly valid: boolean;
}

/** Hosts reuse input objects: a node must not keep one, but may keep the (immutable) message, request or record in it. */
export type Input<M, R> =
  | StartInput<R>
  | MessageInput<M>
  | TimerInput
  | RequestInput
  | ReplyInput
  | IndicationInput
  | PersistedInput
  | ClockInput
  | LoadedInput
  | SignedInput
  | VerifiedInput;

/**
 * A node writes its effects here. The host owns and reuses the object, which is valid only during the step. All values
 * passed to it are immutable from then on. Effects take place in the order in which they were written.
 */
export interface Effects<M, R, I> {
  /** Sends `message` once token `after` is durable (0: at once). */
  send(to: NodeId, message: M, after: Token): void;
  /**
   * Appends `record` to the journal of the node. The host answers with `persisted`. After a crash, a prefix of the
   * records that were not durable yet may survive.
   */
  persist(token: Token, record: R): void;
  /** Like `persist`, but once it is durable, the record replaces all earlier ones (a snapshot). */
  checkpoint(token: Token, record: R): void;
  /** Reads slow data (old log entries, part of a snapshot). The host answers with `loaded`. */
  load(token: Token, query: Value): void;
  /** Creates a proof that `content` comes from this node. The host answers with `signed`. */
  sign(token: Token, content: Value, proof: Proof): void;
  /** Checks the proof `signature` of `signer` for `content`. A proof of another kind is invalid. The host answers with `verified`. */
  verify(token: Token, signer: NodeId, content: Value, signature: Value, proof: Proof): void;
  /** Sets timer number `timer` (small, from 0) to the local time `atUs`, and replaces its earlier time. Infinity disarms it. */
  timer(timer: number, atUs: number): void;
  /** Sends a request to another node, or to the lower module if `to` is the name of a port. */
  request(to: NodeId | string, request: Request): void;
  /** Answers a request. `to` is its `from`. */
  reply(to: NodeId, reply: Reply): void;
  /** Sends an indication to the module above, or to the host. */
  indicate(indication: I): void;
  /** Reports a new belief of this node. It is written only when it changes. `epoch` is 0 if the kind has none. */
  belief(kind: BeliefKind, value: Value, epoch: number): void;
  /** An integer in [0, n), from this node's own seeded stream; the explorer branches over it. */
  choose(n: number): number;
}

/**
 * A node with messages M, journal records R and indications I. After a crash the host creates a new node and gives it
 * `start` with the surviving records.
 */
export interface Node<M, R, I> {
  step(input: Input<M, R>, out: Effects<M, R, I>): void;
  /** An independent copy. A step of one never changes the other. */
  clone(): Node<M, R, I>;
  /**
   * Writes the canonical bytes of the whole state. Two nodes behave identically from now on if and only if their bytes
   * are equal (apart from `now`).
   */
  encode(writer: Writer): void;
}
