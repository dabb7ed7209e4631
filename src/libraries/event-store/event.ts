/** Events, before and after they are stored, and how to select some of them. */

/** Something that happened. `data` is JSON. Only these five fields are stored. */
export interface Event<Type extends string = string, Data = unknown> {
  readonly type: Type;
  readonly data: Data;
  /** What the event is about, such as `account:ann`: events can be read by their tags, whatever their stream. */
  readonly tags?: readonly string[];
  /** JSON about the circumstances of the event, such as the user and the reason. */
  readonly metadata?: unknown;
  /** The version of `data`, from 1. A store that knows its types (`EventTypes`) sets it. */
  readonly schema?: number;
}

/** The place of an event in the store. */
export interface Place {
  /** Unique in the store, and higher for later events. In PostgreSQL, simultaneous transactions may be read in another order. */
  readonly position: number;
  readonly stream: string;
  /** The number of the event in its stream, from 1. */
  readonly version: number;
  /** Milliseconds since 1970. It never runs backwards in a stream. */
  readonly time: number;
}

export type Recorded<E extends Event = Event> = E & Place;

/** Events that fit every field that is given; `{}` selects all events. */
export interface Selection {
  readonly stream?: string;
  /** One of these types. */
  readonly types?: readonly string[];
  /** All of these tags. */
  readonly tags?: readonly string[];
}

/** One selection, or events that fit at least one of several. */
export type Filter = Selection | readonly Selection[];

/** The part of the history to read. Without a field it has no limit on that side. */
export interface Span {
  /** Only events after this position. */
  readonly after?: number;
  /** Up to this position, the event there included. */
  readonly upTo?: number;
  /** Only events after this version of the stream. */
  readonly afterVersion?: number;
  /** Up to this version of the stream, the event there included. */
  readonly upToVersion?: number;
  /** Up to this moment. */
  readonly until?: Date;
}

/** A client of the package `pg` on which `BEGIN` has run. */
export interface CallerTransaction {
  query(...query: never[]): unknown;
}

export const selectionsOf = (filter: Filter): readonly Selection[] => ('length' in filter ? filter : [filter]);

/** The stream to which a filter is limited, if it is. */
export function onlyStreamOf(filter: Filter): string | undefined {
  const selections = selectionsOf(filter);
  return selections.length === 1 ? selections[0]?.stream : undefined;
}
