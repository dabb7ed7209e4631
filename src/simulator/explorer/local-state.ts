/** The complete local state of one node: its memory, its journal, the messages that wait for the journal, and its timers. */
import type { Node, NodeId, Token } from '../../base/core/index.ts';
import type { ListTable } from './interning.ts';
import type { WorldEvent, WorldOptions } from './world-options.ts';

export type AnyNode = Node<unknown, unknown, unknown>;

/** A message between nodes. */
export interface Parcel {
  readonly kind: 'message' | 'request' | 'reply';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly payload: unknown;
}

/** A record in a journal. */
export interface Entry {
  readonly record: number;
  readonly checkpoint: boolean;
}

export interface Held {
  readonly parcel: number;
  readonly after: Token;
}

export interface LocalState {
  readonly id: NodeId;
  /** The node. It never makes a step itself: transitions use clones. */
  readonly node: AnyNode;
  /** The node's clock. It changes only when a timer fires: then it shows the timer's time. */
  readonly now: number;
  /** The records, oldest first. The first `durable` of them are durable. */
  readonly journal: readonly Entry[];
  readonly durable: number;
  /** The tokens of the records that are not durable. */
  readonly tokens: readonly Token[];
  readonly durableToken: Token;
  /** The messages that wait for a token. */
  readonly held: readonly Held[];
  /** The local time of each timer. Infinity: the timer is not set. */
  readonly timers: readonly number[];
  /** The node broke an invariant of its own. It makes no more steps. */
  readonly broken: boolean;
}

/** Inputs of a local state, as codes: kind * 2^27 + detail. */
export const INPUT = { deliver: 0, timer: 1, sync: 2, crash: 3, request: 4 } as const;
export const inputCode = (what: number, which: number): number => what * 0x8000000 + which;

/** A possible result of a transition: the new local state, the messages that left, and the events for observers. */
export interface Outcome {
  readonly local: number;
  /** The number of the list of sent messages in the ListTable `sends`, in the order of sending. */
  readonly sends: number;
  /** The number of the list of events in the ListTable `sights`. */
  readonly events: number;
}

/** The numbers of the things that transitions use and create. */
export interface Registry {
  readonly options: WorldOptions;
  readonly parcels: readonly Parcel[];
  readonly sends: ListTable;
  readonly sights: ListTable;
  /** The number of steps that were really made. */
  steps: number;
  create(id: NodeId): AnyNode;
  parcelId(parcel: Parcel): number;
  recordId(record: unknown): number;
  record(id: number): unknown;
  eventId(event: WorldEvent): number;
  stateId(state: LocalState): number;
}
