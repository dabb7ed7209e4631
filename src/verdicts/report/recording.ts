/**
 * A recording: one run in the form that pictures need. It is plain JSON data, and every picture is a function of a
 * recording, a time and a selected node. Nodes are numbered from 1, servers first. Times are microseconds since the start.
 */
import type { NodeId, Outcome } from '../../base/core/index.ts';

/** An entry of a log, a block of a chain, an item of a cart. */
export interface StateEntry {
  /** Identifies the entry on all nodes. */
  readonly id: string;
  /** A few characters. */
  readonly text: string;
  /** The entry in full, for a tooltip. */
  readonly title?: string;
  /** Chooses the colour. */
  readonly epoch?: number;
  /** Committed, delivered or confirmed. */
  readonly settled: boolean;
  /** Bookkeeping of the protocol, such as the empty entry of a new leader. */
  readonly routine?: boolean;
}

/** The state of a server, for people. Fields that are left out come from the beliefs that the server reported. */
export interface NodeState {
  /** One or two words: `follower`, `in doubt`. */
  readonly role?: string;
  readonly leads?: boolean;
  /** The node that this one takes for the leader, or 0. */
  readonly leader?: NodeId;
  /** The term, view or ballot. It chooses the colour; 0 has none. */
  readonly epoch?: number;
  /** The epoch in a few characters: `T2`. */
  readonly epochText?: string;
  /** What the node stores, in a few words: `x = 3`. */
  readonly value?: string;
  /** The newest entries, oldest first. */
  readonly entries?: readonly StateEntry[];
  /** What the node believes, as a sentence without its subject: `has voted yes and must wait`. */
  readonly belief?: string;
  /** The name of the timer that is shown as a ring. */
  readonly timer?: string;
}

/** A message, for people. */
export interface MessageLook {
  /** The default is the first word of the rendered message. */
  readonly type?: string;
  /** The message in words. The default is the rendered message. */
  readonly text?: string;
  /** Chooses the colour. */
  readonly epoch?: number;
  /** A heartbeat or other bookkeeping. It is drawn faintly. */
  readonly routine?: boolean;
  /** It answers another message. It is drawn hollow. */
  readonly answer?: boolean;
}

export interface RecordedState extends NodeState {
  readonly atUs: number;
  readonly down?: boolean;
}

export interface RecordedNode {
  readonly name: string;
  /** The server beside which a client stands, or 0. */
  readonly home: NodeId;
  /** Each change of the state, in order. */
  readonly states: readonly RecordedState[];
  /** Each change of the timer that is shown. `dueUs` is null while it is not set. */
  readonly timers: readonly { readonly atUs: number; readonly dueUs: number | null }[];
}

/** What was done to a single message. `atUs` is the moment from which it shows. */
export interface MessageChange {
  readonly action: 'drop' | 'delay' | 'rewrite';
  readonly atUs: number;
  /** The message after a rewrite. */
  readonly text?: string;
}

export interface RecordedMessage extends MessageLook {
  readonly from: NodeId;
  readonly to: NodeId;
  /** Counts the messages between servers on this link, from 1. 0 for requests and replies. */
  readonly number: number;
  readonly type: string;
  readonly text: string;
  readonly sentUs: number;
  /** When it reaches its receiver, or would have. A paused receiver takes it later. */
  readonly dueUs: number;
  /** When its receiver took it. Null: never. */
  readonly deliveredUs: number | null;
  /** `lost`: on the link. `unheard`: the receiver was down. `open`: still under way at the end. */
  readonly fate: 'delivered' | 'lost' | 'unheard' | 'open';
  readonly change?: MessageChange;
}

/** Its index in `operations` is its row in the history, by which checkers name it. */
export interface RecordedOperation {
  /** The server that was asked, or 0 if it is not known. */
  readonly node: NodeId;
  /** `write 3`, `read`. */
  readonly text: string;
  readonly reads: boolean;
  readonly startUs: number;
  readonly endUs: number | null;
  readonly outcome: Outcome | null;
  /** `done`, `3`, `no answer`. Empty while it has no outcome. */
  readonly result: string;
}

export interface RecordedFault {
  /** `partition`, `kill`, `pause`, `adversary` ... */
  readonly kind: string;
  readonly text: string;
  /** The affected node, or 0. */
  readonly node: NodeId;
  /** The directed links that it cuts. */
  readonly cuts: readonly (readonly [from: NodeId, to: NodeId])[];
  readonly startUs: number;
  readonly endUs: number | null;
}

export interface RecordedViolation {
  readonly invariant: string;
  readonly message: string;
  /** From this moment on the run shows it. */
  readonly atUs: number;
  /** The offending operations, by their index. */
  readonly operations: readonly number[];
}

export interface Recording {
  /** The first `servers` nodes are servers, and the others are clients. */
  readonly nodes: readonly RecordedNode[];
  readonly servers: number;
  /** In the order in which they were sent. A duplicate stands where it arrived. */
  readonly messages: readonly RecordedMessage[];
  /** The indexes of the delivered messages, in the order of their delivery. */
  readonly deliveries: readonly number[];
  readonly operations: readonly RecordedOperation[];
  readonly faults: readonly RecordedFault[];
  /** In the order of their times. */
  readonly violations: readonly RecordedViolation[];
  /** The number of Byzantine servers up to which the protocol promises anything. */
  readonly toleratedLiars: number;
  readonly endUs: number;
}

/** The fields that a detailed trace adds to its records. Other readers of traces ignore them. */
export interface TraceDetails {
  /** Header. */
  readonly 'x-toleratedLiars'?: number;
  readonly 'x-homes'?: { readonly [client: string]: string };
  /** A message that is sent. */
  readonly 'x-look'?: MessageLook;
  readonly 'x-dueUs'?: number;
  readonly 'x-change'?: MessageChange;
  /** An operation. */
  readonly 'x-via'?: string;
  readonly 'x-reads'?: boolean;
  readonly 'x-result'?: string;
  /** A note of a fault that took effect: the node that it hit. */
  readonly 'x-faultAt'?: string;
  /** The same, or the peer of that node if the fault was aimed at one of its statements. */
  readonly 'x-faultHit'?: string;
  /** A note. */
  readonly 'x-violation'?: { readonly invariant: string; readonly operations: readonly number[] };
}
